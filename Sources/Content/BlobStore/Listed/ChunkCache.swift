// Compresses a layer, and for a listed layer copies the unchanged chunks from the blob of a similar one.

import Digests
import Layers
import SystemPackage
import Wire

/// The cache keeps the index of a blob's chunks as a file in its layer's directory. A tar holds the files' times, so a
/// similar layer is looked up by a few of its entries with their times, and one from another checkout is not found.
struct ChunkCache {
    struct Built {
        let summary: LayerSummary
        let blob: CompressedBlob
        fileprivate let index: ChunkIndex
    }

    private struct Similar {
        let layer: BlobDigest
        let compressor: String
        let blob: BlobDigest
        let index: Substring
    }

    private static let record = SealedRecord(kind: "chunks", version: 1, bytesMax: 64 << 20) { _ in }
    private static let sampleCount = 4

    private let layers: LayerDirectory
    private let files: LayerFiles
    private var keys: [BlobDigest] = []

    init(for files: LayerFiles, in layers: LayerDirectory) {
        self.layers = layers
        self.files = files
        guard case .listed(let list, _) = files else { return }
        let hashes = list.entries.compactMap { entry in
            entry.content.map { Mixing.hash(entry.path) ^ UInt64(leading: $0.rawBytes) &+ entry.seconds.zigzag }
        }
        keys = MinHash.sample(Self.sampleCount, of: hashes).map { BlobDigest(of: Array("chunks \($0)".utf8)) }
    }

    private func path(of layer: BlobDigest) -> FilePath { layers.folder(of: layer).appending("chunks") }

    /// The first result that `take` gives for the blob of a similar layer.
    private func firstSimilar<Value>(_ take: (Similar) -> Value?) -> Value? {
        for key in keys {
            guard let layer = layers.similar.text(for: key).flatMap({ BlobDigest($0) }) else { continue }
            let text = String(decoding: Self.record.read(path(of: layer)) ?? [], as: UTF8.self)
            let lines = text.split(separator: "\n", maxSplits: 2)
            guard lines.count == 3, let blob = BlobDigest(lines[1]) else { continue }
            if let value = take(Similar(layer: layer, compressor: String(lines[0]), blob: blob, index: lines[2])) {
                return value
            }
        }
        return nil
    }

    /// This file marks a layer whose blob was built before any output asked for it.
    private static func unrequestedMark(of layer: BlobDigest, in layers: LayerDirectory) -> FilePath {
        layers.folder(of: layer).appending("unrequested")
    }

    static func noteRequest(for layer: BlobDigest, in layers: LayerDirectory) {
        try? Disk.remove(unrequestedMark(of: layer, in: layers))
    }

    /// The setting of a similar layer's blob, if an output asked for that blob and its chunks can be copied.
    var expectedSetting: CompressionSetting? {
        firstSimilar { similar in
            guard Disk.status(Self.unrequestedMark(of: similar.layer, in: layers)) == nil,
                layers.blobs.contains(similar.blob), let setting = CompressionSetting(compressor: similar.compressor)
            else { return nil }
            return setting.compressor == similar.compressor ? setting : nil
        }
    }

    /// The caller closes the blob.
    private func similarBlob(by compressor: String) -> ChunkReuse? {
        firstSimilar { similar in
            guard similar.compressor == compressor, let file = try? layers.blobs.open(similar.blob) else { return nil }
            return .copy(ChunkIndex(text: similar.index), blob: file)
        }
    }

    /// The blob is in the store afterwards, unless the layer is empty or not the expected one.
    func compress(
        with writer: LayerWriter, as setting: CompressionSetting, cores: Int, expecting diffID: BlobDigest? = nil
    ) throws -> Built {
        let reuse = keys.isEmpty ? nil : similarBlob(by: setting.compressor) ?? .index
        defer { if case .copy(_, let file)? = reuse { try? file.close() } }
        let output = try layers.blobs.begin()
        let layer = try writer.writeCompressed(files, as: setting, to: output.file, cores: cores, reuse: reuse)
        let blob = CompressedBlob(digest: layer.blob, byteCount: layer.blobByteCount, compressor: setting.compressor)
        let made = Built(summary: layer.summary, blob: blob, index: layer.index)
        guard diffID.map({ $0 == layer.summary.diffID }) ?? !layer.summary.isEmpty else { return made }
        try layers.pins.leaseBlobs([layer.blob])
        try output.finish(as: layer.blob)
        if diffID != nil { keepIndex(of: made, isRequested: true) }
        return made
    }

    /// Offers the chunks to later layers. The layer must be in the store.
    func keepIndex(of made: Built, isRequested: Bool) {
        guard !keys.isEmpty else { return }
        if !isRequested { try? Disk.write([], to: Self.unrequestedMark(of: made.summary.diffID, in: layers)) }
        let diffID = made.summary.diffID
        let text = "\(made.blob.compressor)\n\(made.blob.digest)\n\(made.index.text)"
        try? Disk.replace(
            path(of: diffID), with: Self.record.sealed(Array(text.utf8)), draft: layers.work.temporaryPath("chunks"))
        for key in keys { _ = try? layers.similar.update(key) { _ in diffID.description } }
    }
}
