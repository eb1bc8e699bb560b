// Compresses a layer. For a listed one it copies the unchanged chunks from the blob of a similar layer.

import Digests
import Layers
import SystemPackage
import Wire

/// The index of a blob's chunks is a file in its layer's folder. A tar holds the files' times, so a similar layer is found
/// under a few of its entries with their times, and one from another checkout is not.
struct ChunkCache {
    struct Made {
        let summary: LayerSummary
        let blob: CompressedBlob
        fileprivate let index: ChunkIndex
    }

    private static let record = SealedRecord(kind: "chunks", version: 1, bytesMax: 64 << 20) { _ in }
    private static let sampleCount = 4

    private let layers: LayerFolder
    private let files: LayerFiles
    private var keys: [BlobDigest] = []

    init(for files: LayerFiles, in layers: LayerFolder) {
        self.layers = layers
        self.files = files
        guard case .listed(let list, _) = files else { return }
        let hashes = list.entries.compactMap { entry in
            entry.content.map { Mixing.hash(entry.path) ^ UInt64(leading: $0.rawBytes) &+ entry.seconds.zigzag }
        }
        keys = MinHash.sample(Self.sampleCount, of: hashes).map { BlobDigest(of: Array("chunks \($0)".utf8)) }
    }

    private func path(of layer: BlobDigest) -> FilePath { layers.folder(of: layer).appending("chunks") }

    private var similarBlobs: some Sequence<(layer: BlobDigest, compressor: String, blob: BlobDigest, index: Substring)>
    {
        keys.lazy.compactMap { key in
            guard let layer = layers.similar.text(for: key).flatMap({ BlobDigest($0) }) else { return nil }
            let text = String(decoding: Self.record.read(path(of: layer)) ?? [], as: UTF8.self)
            let lines = text.split(separator: "\n", maxSplits: 2)
            guard lines.count == 3, let blob = BlobDigest(lines[1]), layers.blobs.contains(blob) else { return nil }
            return (layer, String(lines[0]), blob, lines[2])
        }
    }

    /// This file is in the folder of a layer whose blob was made before any output asked for it.
    private static func unrequestedMark(of layer: BlobDigest, in layers: LayerFolder) -> FilePath {
        layers.folder(of: layer).appending("unrequested")
    }

    static func noteRequest(for layer: BlobDigest, in layers: LayerFolder) {
        try? Disk.remove(unrequestedMark(of: layer, in: layers))
    }

    /// That of a similar layer's blob which an output has asked for, and whose chunks can be copied.
    var expectedSetting: CompressionSetting? {
        for (layer, compressor, _, _) in similarBlobs
        where Disk.status(Self.unrequestedMark(of: layer, in: layers)) == nil {
            if let setting = CompressionSetting(compressor: compressor), setting.compressor == compressor {
                return setting
            }
        }
        return nil
    }

    /// The caller closes the blob.
    private func similarBlob(by compressor: String) -> ChunkReuse? {
        for similar in similarBlobs where similar.compressor == compressor {
            if let file = try? layers.blobs.open(similar.blob) {
                return .copy(ChunkIndex(text: similar.index), blob: file)
            }
        }
        return nil
    }

    /// The blob is in the store afterwards, unless the layer is empty or not the expected one.
    func compress(
        with writer: LayerWriter, as setting: CompressionSetting, cores: Int, expecting diffID: BlobDigest? = nil
    ) throws -> Made {
        let reuse = keys.isEmpty ? nil : similarBlob(by: setting.compressor) ?? .index
        defer { if case .copy(_, let file)? = reuse { try? file.close() } }
        let output = try layers.blobs.begin()
        let layer = try writer.writeCompressed(files, as: setting, to: output.file, cores: cores, reuse: reuse)
        let blob = CompressedBlob(digest: layer.blob, byteCount: layer.blobByteCount, compressor: setting.compressor)
        let made = Made(summary: layer.summary, blob: blob, index: layer.index)
        guard diffID.map({ $0 == layer.summary.diffID }) ?? !layer.summary.isEmpty else { return made }
        try layers.pins.leaseBlobs([layer.blob])
        try output.finish(as: layer.blob)
        if diffID != nil { keepIndex(of: made, isRequested: true) }
        return made
    }

    /// Offers the chunks to later layers. The layer must be in the store.
    func keepIndex(of made: Made, isRequested: Bool) {
        guard !keys.isEmpty else { return }
        if !isRequested { try? Disk.write([], to: Self.unrequestedMark(of: made.summary.diffID, in: layers)) }
        let (diffID, text) = (made.summary.diffID, "\(made.blob.compressor)\n\(made.blob.digest)\n\(made.index.text)")
        try? Disk.replace(
            path(of: diffID), with: Self.record.sealed(Array(text.utf8)), draft: layers.work.temporaryPath("chunks"))
        for key in keys { _ = try? layers.similar.update(key) { _ in diffID.description } }
    }
}
