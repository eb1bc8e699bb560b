// Defines what a remote cache holds under a key: a step's record or a cache mount, with its blobs.
import Digests
import Images
import Stages

/// This is a gzip blob, with the digest of its uncompressed bytes.
struct RemoteCacheBlob: Hashable, Sendable {
    let diffID: BlobDigest
    let descriptor: Descriptor

    init(_ diffID: BlobDigest, digest: BlobDigest, size: Int64) {
        self.diffID = diffID
        descriptor = Descriptor(mediaType: .dockerLayerGzip, digest: digest, size: size)
    }
}

/// A remote cache cannot be read or written. The description is a part of a message for the user.
package struct RemoteCacheError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// An entry is one step result or one cache mount under one or more keys. Under a key, it outdates all entries of a
/// lower `generation`.
struct RemoteCacheEntry: Equatable, Sendable {
    enum Content: Equatable, Sendable {
        case step(StepRecord)
        /// A step whose layer the export left out. It is not signed and is never a cache hit, but it outdates older results.
        case omitted(StepRecord)
        case mount(MountSummary)
    }

    /// Seconds after which an entry in use is written again, so that pruning keeps it.
    static let useInterval: Int64 = 6 * 3_600

    /// At least one. A signature is for one key, so a signed record has no more.
    var keys: [StageDigest]
    var content: Content
    /// A step's layer, or a mount's index and packs.
    var blobs: [RemoteCacheBlob] = []
    /// The Unix seconds at which its segment was written.
    var usedAt: Int64 = 0
    /// A node's signature of `sealed`. A step's own signature does not say which blob holds its layer.
    var seal: StepSignature?

    var record: StepRecord? {
        switch content {
        case .step(let record), .omitted(let record): record
        case .mount: nil
        }
    }

    var mount: MountSummary? { if case .mount(let summary) = content { summary } else { nil } }
    var isOmitted: Bool { if case .omitted = content { true } else { false } }

    /// The generation grows with each `--no-cache`. Under one key, an entry outdates all with a lower one.
    var generation: Int64 { record?.refreshedAt ?? mount?.epoch ?? 0 }

    /// The same step without its layer.
    var omitting: RemoteCacheEntry {
        record.map { RemoteCacheEntry(keys: keys, content: .omitted($0.signed(nil))) } ?? self
    }

    /// The step with its layer's blob, which is missing if `blob` gives nil.
    func withBlob(_ blob: (_ diffID: BlobDigest) -> RemoteCacheBlob?) -> RemoteCacheEntry {
        let layer = isOmitted ? nil : record?.layer
        return RemoteCacheEntry(
            keys: keys, content: content, blobs: layer.flatMap { blob($0.diffID) }.map { [$0] } ?? [])
    }

    /// Whether a step has exactly the blob of its layer.
    var isWhole: Bool {
        switch content {
        case .step(let record): blobs.map(\.diffID) == (record.layer.map { [$0.diffID] } ?? [])
        case .omitted: blobs.isEmpty
        case .mount: true
        }
    }

    /// What a seal signs. It is the checksum of a manifest of format 1 with only this entry, so the seals of both formats are
    /// the same. No step has a layer of zero bytes, so no build can obtain this signature.
    func sealed(for partition: String) -> (key: StageDigest, step: StepRecord) {
        let lines = [Format1.version, "class " + partition] + blobs.map { "blob \($0.diffID)" } + [line]
        let checksum = Format1.checksum(of: lines.joined(separator: "\n"), blobs)
        return (
            StageDigest(of: [Format1.version]),
            StepRecord(layer: LayerID(diffID: checksum, byteCount: 0), on: .anything)
        )
    }
}

// MARK: Text

extension RemoteCacheEntry {
    /// `step`, `omitted` or `mount`, the keys, and the content. Seals cover it, so it must not change.
    var line: String {
        let names = keys.map(\.hex).joined(separator: ",")
        return switch content {
        case .step(let record): "step \(names) \(Self.text(of: record))"
        case .omitted(let record): "omitted \(names) \(Self.text(of: record))"
        case .mount(let summary): "mount \(names) \(summary.text)"
        }
    }

    init?(line: Substring) {
        let words = line.split(separator: " ", maxSplits: 2)
        guard words.count == 3 else { return nil }
        let keys = words[1].split(separator: ",").compactMap { StageDigest($0) }
        let content: Content? =
            switch words[0] {
            case "step": Self.record(words[2]).map(Content.step)
            case "omitted": Self.record(words[2]).map(Content.omitted)
            case "mount": MountSummary(text: words[2]).map(Content.mount)
            default: nil
            }
        guard let content, (1...StepRecord.keysMax).contains(keys.count) else { return nil }
        self.init(keys: keys, content: content)
    }

    mutating func updateRecord(_ change: (inout StepRecord) -> Void) {
        guard var record else { return }
        change(&record)
        content = isOmitted ? .omitted(record) : .step(record)
    }

    /// `StepRecord.text` in one line.
    static func text(of record: StepRecord) -> String {
        String(decoding: record.text.map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: "\t") : $0 }, as: UTF8.self)
    }

    static func record(_ text: Substring) -> StepRecord? {
        guard let record = StepRecord(text: text.utf8.map { $0 == UInt8(ascii: "\t") ? UInt8(ascii: "\n") : $0 }),
            (0...Descriptor.sizeMax).contains(record.layer?.byteCount ?? 0), record.refreshedAt >= 0
        else { return nil }
        return record
    }
}
