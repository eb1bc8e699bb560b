// The inputs of every digest of the last build, a file per image: `weft explain` compares with them.
import BlobStore
import CommandSupport
import Digests
import FoundationEssentials
import Linux
package import Solver
import Stages
package import SystemPackage

/// What a build knew of one image's stages. A file that can't be read counts as none.
package struct ImageInputs: Codable, Equatable {
    package struct Stage: Codable, Equatable {
        package let stage: String
        /// The instruction; empty for the whole of an unstaged image.
        package let text: String
        package let digest: String
        package let inputs: [Input]
        /// The input hash in the record of the published stage; nil where it has none.
        package var record: String?
    }

    package struct Input: Codable, Equatable {
        package let label: String
        package let words: [String]
    }

    /// Of this form; another one is not read.
    package var version = Self.currentVersion
    package let image: String
    package let commit: String
    package let stages: [Stage]
    /// `SolvedImage.commitLabels`; nil without git mappings.
    package var commitLabels: [String: String]?

    static let currentVersion = 1

    init(image: String, commit: String, stages: [Stage]) {
        self.image = image
        self.commit = commit
        self.stages = stages
    }

    package init(image: String, commit: String, solved: SolvedImage) {
        var stages: [Stage] = []
        for (number, title) in solved.titles.enumerated() {
            guard let inputs = solved.inputs(number) else { continue }
            let stage = solved.stages[number]
            var known = Stage(title, text: stage.collectsSteps ? "" : stage.title.text, inputs)
            known.record = solved.record(number)?.inputs.description
            stages.append(known)
        }
        self.init(image: image, commit: commit, stages: stages)
        let labels = solved.commitLabels
        commitLabels = labels.isEmpty ? nil : labels
    }

    /// Whether single instructions are known, and not only the whole.
    package var hasInstructions: Bool { stages.contains { !$0.text.isEmpty } }

    /// The stage that an instruction was then. Numbers move when instructions come and go: the same text counts
    /// first, and a stage of the same name only when its own text is gone. `present` are the texts of now.
    package func stage(_ title: String, text: String, present: Set<String>) -> Stage? {
        let named = stages.first { $0.stage == title }
        if let named, named.text == text { return named }
        return stages.first { $0.text == text } ?? named.flatMap { present.contains($0.text) ? nil : $0 }
    }

    /// Whether it says at least as much: a build that finds a whole image does not look at its steps.
    func covers(_ other: ImageInputs) -> Bool {
        func key(_ stage: Stage) -> [String] { [stage.stage, stage.text, stage.digest, stage.record ?? ""] }
        return commitLabels == other.commitLabels && Set(stages.map(key)).isSuperset(of: other.stages.map(key))
    }
}

extension ImageInputs.Stage {
    package init(_ title: String, text: String, _ inputs: DigestInputs) {
        let words = inputs.bounded.inputs.map { ImageInputs.Input(label: $0.label, words: $0.words) }
        self.init(stage: title, text: text, digest: inputs.digest.hex, inputs: words)
    }

    /// Nil when the file has something else for a digest.
    package var digestInputs: DigestInputs? {
        StageDigest(digest).map { digest in
            DigestInputs(digest: digest, inputs: inputs.map { DigestInput($0.label, $0.words) })
        }
    }
}

/// Nothing is synced: a file that a crash damaged costs one comparison, and a sync would cost every CI job one per image.
package struct LastBuildInputs {
    private let folder: FilePath

    /// Bytes of one image's file: thousands of stages with long commands.
    private static let fileBytesMax = 16 << 20

    /// Inputs may hold build arguments: only the owner of the store reads them.
    package init(root: FilePath, project: String) throws {
        folder = root.appending("explain").appending(Slug.tag(project))
        try FileManager.default.createDirectory(
            atPath: folder.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    /// Names of images have slashes, and may be longer than names of files.
    private func path(_ image: String) -> FilePath {
        folder.appending(String(BlobDigest(of: Array(image.utf8)).hex.prefix(32)) + ".json")
    }

    package func read(_ image: String) -> ImageInputs? {
        let url = URL(fileURLWithPath: path(image).string)
        guard let size = try? FileManager.default.attributesOfItem(atPath: url.path)[.size] as? UInt,
            size <= Self.fileBytesMax,
            let data = try? Data(contentsOf: url), let memory = try? JSONDecoder().decode(ImageInputs.self, from: data),
            memory.version == ImageInputs.currentVersion, memory.image == image
        else { return nil }
        return memory
    }

    private var digestsURL: URL { URL(fileURLWithPath: folder.appending("digests").string) }

    /// The last tag of each image whose inputs were written: of one that has it still, nothing is to be read.
    package func tags() -> [String: String] {
        guard let data = try? Data(contentsOf: digestsURL), data.count <= Self.fileBytesMax else { return [:] }
        var tags: [String: String] = [:]
        for line in String(decoding: data, as: UTF8.self).utf8.split(separator: UInt8(ascii: "\n")) {
            guard let blank = line.firstIndex(of: UInt8(ascii: " ")) else { continue }
            tags[String(Substring(line[line.index(after: blank)...]))] = String(Substring(line[..<blank]))
        }
        return tags
    }

    /// Called after the files that it tells of. Two builds at once may lose lines, which are then written again.
    package func write(_ tags: [String: String]) throws {
        let lines = tags.filter { !$0.key.contains("\n") }.sorted { $0.key < $1.key }
            .map { "\($0.value) \($0.key)\n" }
        try AtomicFile.write(
            Array(lines.joined().utf8), to: FilePath(digestsURL.path), mode: 0o644, durability: .none)
    }

    /// Replaces what was known in one move; nothing is written when it says nothing new.
    package func write(_ memory: ImageInputs) throws {
        guard read(memory.image)?.covers(memory) != true else { return }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let data = try encoder.encode(memory)
        guard data.count <= Self.fileBytesMax else {
            throw UsageError("inputs of \(memory.image) are too large: \(data.count) bytes, limit \(Self.fileBytesMax)")
        }
        try AtomicFile.write(Array(data), to: path(memory.image), mode: 0o644, durability: .none)
    }
}
