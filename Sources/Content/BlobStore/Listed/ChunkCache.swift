// Compresses a layer. For a listed one it copies the unchanged chunks from the blob of a similar layer.

import Digests
import Layers
import SystemPackage
import Wire

/// The index of a blob's chunks is a file in its layer's folder. A tar holds the files' times, so a similar layer is found
/// under a few of its entries with their times, and one from another checkout is not.
struct ChunkCache {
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

    /// The caller closes the blob.
    private func similarBlob(by compressor: String) -> ChunkReuse? {
        for key in keys {
            guard let layer = layers.similar.text(for: key).flatMap({ BlobDigest($0) }) else { continue }
            let text = String(decoding: Self.record.read(path(of: layer)) ?? [], as: UTF8.self)
            let lines = text.split(separator: "\n", maxSplits: 2)
            guard lines.count == 3, lines[0] == compressor, let blob = BlobDigest(lines[1]),
                let file = try? layers.blobs.open(blob)
            else { continue }
            return .copy(ChunkIndex(text: lines[2]), blob: file)
        }
        return nil
    }

    /// The blob is in the store afterwards, unless the layer is empty or not the expected one.
    func compress(
        with writer: LayerWriter, as setting: CompressionSetting, cores: Int, expecting diffID: BlobDigest? = nil
    ) throws -> (summary: LayerSummary, blob: CompressedBlob) {
        let reuse = keys.isEmpty ? nil : similarBlob(by: setting.compressor) ?? .index
        defer { if case .copy(_, let file)? = reuse { try? file.close() } }
        let output = try layers.blobs.begin()
        let layer = try writer.writeCompressed(files, as: setting, to: output.file, cores: cores, reuse: reuse)
        let blob = CompressedBlob(digest: layer.blob, byteCount: layer.blobByteCount, compressor: setting.compressor)
        guard diffID.map({ $0 == layer.summary.diffID }) ?? !layer.summary.isEmpty else { return (layer.summary, blob) }
        try layers.pins.leaseBlobs([layer.blob])
        try output.finish(as: layer.blob)
        if let diffID, reuse != nil {
            let text = "\(blob.compressor)\n\(blob.digest)\n\(layer.index.text)"
            try? Disk.replace(
                path(of: diffID), with: Self.record.sealed(Array(text.utf8)), draft: layers.work.temporaryPath("chunks")
            )
            for key in keys { _ = try? layers.similar.update(key) { _ in diffID.description } }
        }
        return (layer.summary, blob)
    }
}
