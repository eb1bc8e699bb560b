// Records the inputs that a copy of a cache mount last saw (MeshInternals.md#file-times).
package import Linux
import Mirroring
import Wire

/// This identifies a step apart from its files. Its numbers are short hashes.
package struct InputStep: Equatable, Sendable {
    package let name: UInt64
    package let command: UInt64
    /// Of all that can change its outputs without changing an input: the command, variables, tools, scripts.
    package let recipe: UInt64
    package let platform: UInt64
    /// It depends on earlier steps of the mount, so its outputs may be theirs.
    package var continuesWrites = false

    package init(name: UInt64, command: UInt64, recipe: UInt64, platform: UInt64) {
        self.name = name
        self.command = command
        self.recipe = recipe
        self.platform = platform
    }

    fileprivate func isVersion(of other: InputStep) -> Bool { name == other.name || command == other.command }
}

/// The record has each input with the time that its step was shown, so that a later step can be shown the same time for
/// an unchanged input.
package struct SeenInputs: Equatable, Sendable {
    /// A comparison says which of a step's inputs match those of the record.
    package struct Comparison: Equatable, Sendable {
        /// By entry of the tree, its recorded time; nil for an input that counts as new.
        package fileprivate(set) var times: [FileTime?]
        /// The mount may have outputs of other versions of the new inputs.
        package fileprivate(set) var isOutdated = false
    }

    /// This describes the steps that are already writing to the mount.
    package enum Company: Sendable {
        case none
        case sameSources
        /// They may write outputs of their own versions after any time that is recorded now.
        case otherSources
    }

    private struct File: Equatable, Sendable {
        /// Nil when steps with different contents ran at once.
        let content: UInt64?
        /// It was new to the record, and its step or others have been running ever since.
        let isFresh: Bool
        let time: FileTime
        /// A bit for each of `steps` that saw it.
        var steps: UInt64
    }

    /// The most recent last. All have one platform.
    private var steps: [InputStep] = []
    private var files: [[UInt8]: File] = [:]

    package init() {}

    private func versions(of step: InputStep) -> UInt64 {
        steps.indices.reduce(0) { steps[$1].isVersion(of: step) ? $0 | 1 << $1 : $0 }
    }

    /// Whether a step has run since this one whose outputs may lie at the same paths.
    private func wasReplaced(_ step: InputStep, by rivals: Set<UInt64>) -> Bool {
        let later = steps.reversed().prefix { !$0.isVersion(of: step) }.filter { !$0.continuesWrites }
        return later.contains { rivals.contains($0.command) || rivals.contains(step.command) }
    }

    /// Whether a running step has another version of a file that the mount has no outputs of. Both would only add theirs, so
    /// no overwrite would show that one took the other's.
    package func hasOtherFreshFile(than tree: InputTree, of step: InputStep) -> Bool {
        let isOtherRecipe =
            steps.last?.platform != step.platform
            || steps.contains { $0.command == step.command && $0.recipe != step.recipe }
        return tree.entries.contains { entry in
            files[entry.file.path].map { $0.isFresh && (isOtherRecipe || $0.content != entry.file.content) } ?? false
        }
    }

    /// - Parameter rivals: the commands that have overwritten the outputs of others.
    package func compare(_ tree: InputTree, of step: InputStep, rivals: Set<UInt64>) -> Comparison {
        let earlier = steps.filter(step.isVersion)
        let changed = earlier.filter { $0.recipe != step.recipe }
        let isOtherPlatform = steps.last?.platform != step.platform
        let isAllNew =
            isOtherPlatform || !changed.isEmpty
            || !step.continuesWrites && (earlier.isEmpty || wasReplaced(step, by: rivals))
        var result = Comparison(times: tree.entries.map { recordedTime(of: $0.file) })
        result.isOutdated = isOtherPlatform || changed.contains { $0.name == step.name }
        let new = zip(tree.entries, result.times).compactMap { $1 == nil ? $0.file : nil }
        result.isOutdated = result.isOutdated || new.contains { files[$0.path]?.content != nil }
        guard !isAllNew else {
            result.times = Array(repeating: nil, count: tree.entries.count)
            return result
        }
        var renewal = InputRenewal(in: tree)
        for file in new { if files[file.path] == nil { renewal.noteAdded(file) } else { renewal.noteChanged(file) } }
        // Files that only other steps saw are not missed.
        let own = versions(of: step)
        for (path, file) in files where file.steps & own != 0 && tree.index(of: path) == nil {
            renewal.noteRemoved(path)
            result.isOutdated = true
        }
        renewal.apply(to: &result.times)
        return result
    }

    private func recordedTime(of file: InputFile) -> FileTime? {
        files[file.path].flatMap { $0.content == file.content ? $0.time : nil }
    }

    /// For a step that only reads what its writers left. It can't rebuild anything there, so no input is new.
    package func asRecorded(_ tree: InputTree) -> Comparison {
        Comparison(times: tree.entries.map { files[$0.file.path]?.time ?? $0.file.modified })
    }

    /// Called before the step runs: one that is killed may have written outputs too.
    package mutating func note(_ tree: InputTree, shown times: [FileTime], to step: InputStep, beside company: Company)
    {
        if steps.last?.platform != step.platform { self = SeenInputs() }
        let replaced = versions(of: step)
        files = files.filter { $0.value.steps & replaced == 0 || tree.index(of: $0.key) != nil }
        let kept = steps.indices.filter { replaced & 1 << $0 == 0 }.suffix(UInt64.bitWidth - 1)
        var renumbered: [UInt64: UInt64] = [:]
        for index in files.indices {
            let old = files.values[index].steps
            let new = renumbered[old] ?? kept.enumerated().reduce(0) { $0 | (old >> $1.element & 1) << $1.offset }
            files.values[index].steps = new
            renumbered[old] = new
        }
        for (entry, time) in zip(tree.entries, times) {
            let known = files[entry.file.path]
            let isCertain =
                company != .otherSources || known == nil || known?.content == entry.file.content && known?.time == time
            files[entry.file.path] = File(
                content: isCertain ? entry.file.content : nil,
                isFresh: known == nil || company != .none && known?.isFresh == true, time: time,
                steps: (known?.steps ?? 0) | 1 << kept.count)
        }
        files = files.filter { $0.value.steps != 0 }
        steps = kept.map { steps[$0] } + [step]
    }
}

/// The count of the steps, and the fields of each. Then the fields of each file, after its path. A missing content is 0.
extension SeenInputs {
    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(varint: UInt64(steps.count))
        for step in steps {
            for value in [step.name, step.command, step.recipe, step.platform] { bytes.append(varint: value) }
            bytes.append(step.continuesWrites ? 1 : 0)
        }
        for (path, file) in files {
            bytes.append(lengthPrefixed: path)
            bytes.append(varint: file.content ?? 0)
            bytes.append(file.isFresh ? 1 : 0)
            bytes.append(time: file.time)
            bytes.append(varint: file.steps)
        }
        return bytes
    }

    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        for _ in 0..<min(try reader.number(), UInt(UInt64.bitWidth)) {
            steps.append(
                InputStep(
                    name: try reader.varint(), command: try reader.varint(), recipe: try reader.varint(),
                    platform: try reader.varint()))
            steps[steps.count - 1].continuesWrites = try reader.byte() == 1
        }
        while !reader.isAtEnd {
            let path = try reader.bytes()
            let content = try reader.varint()
            files[path] = File(
                content: content == 0 ? nil : content, isFresh: try reader.byte() == 1,
                time: try reader.time(),
                steps: try reader.varint())
        }
    }
}
