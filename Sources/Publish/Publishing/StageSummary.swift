// Defines what a build must know of a stage that it only reuses, without reading its documents.
import BlobStore
import Digests
import Reports
import Solver
import Stages

/// A summary is derived from a manifest and its config. Those never change under one stage ID, so it is cached with the
/// stage's tag.
struct StageSummary: Hashable, Sendable {
    let manifestDigest: BlobDigest
    let configDigest: BlobDigest
    /// Unix nanoseconds; nil when the config does not say, or nothing that can be read.
    let createdAt: Int64?
    /// Bytes of the layers as stored.
    let byteCount: Int64
    /// Its service labels (`StageLabel.isService`). Nil when the stored text has none: they are read from the config then.
    var labels: [String: String]?
    /// Layers, lowest first.
    let diffIDs: [BlobDigest]
    /// The boot of the host in which all layers were here when the stage was stored; nil where they need not be.
    var boot: String?

    /// Empty when it was built outside git.
    var commit: String { labels?[StageLabel.commitName] ?? "" }

    /// As the ledger records them.
    var commits: [String] { commit.isEmpty ? [] : [commit] }

    /// What reports and dependents want to know.
    func published(_ id: StageID, repo: String, isRemote: Bool, added: Int64?) -> PublishedStage {
        let facts = StageFacts(
            id: id, name: repo + ":" + id.description, imageID: configDigest,
            manifestDigest: isRemote ? manifestDigest : nil,
            createdAt: createdAt ?? Timestamp.nanoseconds(milliseconds: id.timestamp), byteCount: byteCount,
            addedByteCount: added, commit: commit)
        return PublishedStage(facts: facts, labels: labels ?? [:], layers: diffIDs)
    }
}

extension StageSummary {
    /// Reads a stage's tag. That counts as a use of its manifest, by which eviction orders the stage.
    init?(of id: StageID, in folder: String, _ store: Store) throws {
        guard let stored = try store.tags.read(id.description, of: folder) else { return nil }
        self.init(stored)
        store.blobs.noteUse(manifestDigest)
    }
}

/// Lines of a word, a blank and a value. The line `labels COUNT` says that all service labels are there, each as
/// `label NAME VALUE`.
extension StageSummary {
    /// Bytes of label lines that are stored; with 1,000 layers they fit a tag's file. Larger ones are left out.
    static let labelBytesMax = 32 << 10

    var text: String {
        var lines = ["manifest \(manifestDigest.hex)", "config \(configDigest.hex)", "bytes \(byteCount)"]
        if let boot { lines.append("boot \(boot)") }
        if let createdAt { lines.append("created \(createdAt)") }
        return (lines + (labelLines ?? []) + diffIDs.map { "layer \($0.hex)" }).joined(separator: "\n")
    }

    private var labelLines: [String]? {
        guard let labels else { return nil }
        let lines = labels.map { "label \(Self.escaped($0.key, isName: true)) \(Self.escaped($0.value))" }.sorted()
        guard lines.reduce(0, { $0 + $1.utf8.count + 1 }) <= Self.labelBytesMax else { return nil }
        return ["labels \(lines.count)"] + lines
    }

    /// Nil when `bytes` are not the `text` of a summary. A build parses one for each stage that it reuses, so this works
    /// on bytes.
    init?(_ bytes: [UInt8]) {
        var (manifest, config): (BlobDigest?, BlobDigest?)
        var (byteCount, created): (Int64?, Int64?)
        var (boot, labelCount): (String?, Int?)
        var labels = [String: String](minimumCapacity: 6)
        var layers: [BlobDigest] = []
        var rest = bytes[...]
        while !rest.isEmpty {
            var line = Self.take(upTo: Self.newline, from: &rest) ?? exchange(&rest, with: [])
            guard let word = Self.take(upTo: Self.blank, from: &line) else { return nil }
            switch Self.string(word) {
            case "label":
                guard let name = Self.take(upTo: Self.blank, from: &line) else { return nil }
                labels[Self.unescaped(name)] = Self.unescaped(line)
            case "layer":
                guard let layer = BlobDigest(hexDigits: line.span) else { return nil }
                layers.append(layer)
            case "manifest": manifest = BlobDigest(hexDigits: line.span)
            case "config": config = BlobDigest(hexDigits: line.span)
            case "bytes": byteCount = Int64(Self.string(line))
            case "boot": boot = Self.string(line)
            case "created": created = Int64(Self.string(line))
            case "labels": labelCount = Int(Self.string(line))
            default: return nil
            }
        }
        guard let manifest, let config, let byteCount else { return nil }
        self.init(
            manifestDigest: manifest, configDigest: config, createdAt: created, byteCount: byteCount,
            labels: labelCount == labels.count ? labels : nil, diffIDs: layers, boot: boot)
    }

    private static let newline = UInt8(ascii: "\n")
    private static let blank = UInt8(ascii: " ")
    private static let percent = UInt8(ascii: "%")

    /// Removes what precedes `separator`, and the separator; nil when there is none.
    private static func take(upTo separator: UInt8, from bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard let end = firstIndex(of: separator, in: bytes) else { return nil }
        defer { bytes = bytes[(end + 1)...] }
        return bytes[..<end]
    }

    /// A slice's own search checks its bounds twice for each byte.
    private static func firstIndex(of byte: UInt8, in bytes: ArraySlice<UInt8>) -> Int? {
        let span = bytes.span
        for offset in span.indices where span[offset] == byte { return bytes.startIndex + offset }
        return nil
    }

    private static func string(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    /// By bytes: CR and LF together are one Character.
    private static func escaped(_ text: String, isName: Bool = false) -> String {
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            switch byte {
            case percent: bytes += "%25".utf8
            case newline: bytes += "%0A".utf8
            case blank where isName: bytes += "%20".utf8
            default: bytes.append(byte)
            }
        }
        return string(bytes[...])
    }

    private static func unescaped(_ text: ArraySlice<UInt8>) -> String {
        guard firstIndex(of: percent, in: text) != nil else { return string(text) }
        var bytes: [UInt8] = []
        var rest = text
        while let plain = take(upTo: percent, from: &rest) {
            bytes += plain + [UInt8(string(rest.prefix(2)), radix: 16) ?? percent]
            rest = rest.dropFirst(2)
        }
        return string(bytes + rest)
    }
}
