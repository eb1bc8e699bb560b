// Finds or builds the compressed blob of a stored layer.
import Digests
import Images
import Layers
import SystemPackage

/// The compressor prefers a blob that the store has, and otherwise builds one from the layer's files or from another of its
/// blobs. Every blob that it returns is verified and leased.
struct LayerCompressor {
    let layers: LayerDirectory

    func blob(
        of diffID: BlobDigest, as setting: CompressionSetting?, cores: Int, _ checkpoint: @escaping Checkpoint
    ) throws -> CompressedBlob {
        try layers.pins.leaseLayers([diffID])
        guard let known = layers.record(of: diffID) else { throw StoreError.absentLayer(diffID) }
        try layers.pins.leaseBlobs(known.blobs.map(\.digest))
        let stored = StoredForms(forms: layers.storedBlobs(of: known), blobs: layers.blobs)
        if setting == nil, known.origin == .base, let fetched = try stored.last(where: { $0.setting == nil }) {
            return fetched
        }
        let setting = setting ?? .standard
        if let blob = try stored.last(for: setting) {
            ChunkCache.noteRequest(for: diffID, in: layers)
            return blob
        }
        // The files of a fetched layer seldom give its tar again.
        if known.origin == .base || !layers.hasFiles(diffID), let source = try stored.last() {
            return try layers.recompress(
                source.digest, holding: diffID, as: setting, cores: cores, checkpoint: checkpoint)
        }
        let blob = try LayerPacker(of: diffID, known, in: layers, checkpoint: checkpoint).blob(
            as: setting, cores: cores)
        try layers.remember(blob, of: diffID)
        return blob
    }

    /// Stores as a new blob what `write` derives from the blob `source`.
    func convert(
        _ source: BlobDigest, to setting: CompressionSetting,
        _ write: (ByteSource, FileDescriptor) throws -> CompressedStream
    ) throws -> (diffID: BlobDigest, blob: CompressedBlob) {
        let writer = try layers.blobs.begin()
        let stream = try layers.reading(source) { try write($0, writer.file) }
        try layers.pins.leaseBlobs([stream.blob])
        try writer.finish(as: stream.blob)
        let blob = CompressedBlob(digest: stream.blob, byteCount: stream.blobByteCount, compressor: setting.compressor)
        return (stream.content, blob)
    }
}

/// This chooses among the blobs of one layer. It returns only a verified blob, and hashes none that it does not need.
private struct StoredForms {
    let forms: [CompressedBlob]
    let blobs: BlobDirectory

    func last(where fits: (CompressedBlob) -> Bool = { _ in true }) throws -> CompressedBlob? {
        try forms.last { try fits($0) && blobs.verifiedSize($0.digest) != nil }
    }

    /// The level of a fetched blob is unknown: if it is gzip, it does for the standard setting only.
    func last(for setting: CompressionSetting) throws -> CompressedBlob? {
        if let made = try last(where: { $0.setting == setting }) { return made }
        guard setting == .standard else { return nil }
        return try last { $0.setting == nil && (try? blobs.format(of: $0.digest)) == .gzip }
    }
}
