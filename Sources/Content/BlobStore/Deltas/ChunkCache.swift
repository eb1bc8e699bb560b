// Compresses a base or one of its delta layers, and copies the unchanged chunks from the blob that was made last.

import Digests
import Layers
import SystemPackage

/// The index is a file in the base's folder. Without that file, layers are compressed and not indexed.
struct ChunkCache {
    private static let record = SealedRecord(kind: "chunks", version: 1, bytesMax: 64 << 20) { _ in }

    private let layers: LayerFolder
    private let path: FilePath?

    init(of base: BlobDigest?, in layers: LayerFolder) {
        (self.layers, path) = (layers, base.map { layers.folder(of: $0).appending("chunks") })
    }

    func enable() { if let path { try? Disk.write([], to: path) } }

    /// That of the last blob, if this host can still compress with it.
    var lastSetting: CompressionSetting? {
        last.flatMap { last in
            CompressionSetting(compressor: last.compressor).flatMap { $0.compressor == last.compressor ? $0 : nil }
        }
    }

    private var last: (compressor: String, blob: BlobDigest, index: Substring)? {
        let lines = String(decoding: path.flatMap(Self.record.read) ?? [], as: UTF8.self).split(
            separator: "\n", maxSplits: 2)
        guard lines.count == 3, let blob = BlobDigest(lines[1]) else { return nil }
        return (String(lines[0]), blob, lines[2])
    }

    /// The blob is in the store afterwards, unless the layer is empty or not the expected one.
    func compress(
        _ files: FilePath, with writer: LayerWriter, as setting: CompressionSetting, cores: Int,
        expecting diffID: BlobDigest? = nil
    ) throws -> (summary: LayerSummary, blob: CompressedBlob) {
        var reuse: ChunkReuse? = path.flatMap(Disk.status) == nil ? nil : .index
        if let last, last.compressor == setting.compressor, let file = try? layers.blobs.open(last.blob) {
            reuse = .copy(ChunkIndex(text: last.index), blob: file)
        }
        defer { if case .copy(_, let file)? = reuse { try? file.close() } }
        let output = try layers.blobs.begin()
        let layer = try writer.writeCompressed(files, as: setting, to: output.file, cores: cores, reuse: reuse)
        let blob = CompressedBlob(digest: layer.blob, byteCount: layer.blobByteCount, compressor: setting.compressor)
        guard diffID.map({ $0 == layer.summary.diffID }) ?? !layer.summary.isEmpty else { return (layer.summary, blob) }
        try layers.pins.leaseBlobs([layer.blob])
        try output.finish(as: layer.blob)
        if let path, reuse != nil {
            let text = "\(blob.compressor)\n\(blob.digest)\n\(layer.index.text)"
            try? Disk.replace(
                path, with: Self.record.sealed(Array(text.utf8)), draft: layers.work.temporaryPath("chunks"))
        }
        return (layer.summary, blob)
    }
}
