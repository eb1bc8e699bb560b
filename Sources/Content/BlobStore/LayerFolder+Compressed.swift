// The compressed blob of a layer: a known one, or made from the layer's files or from another of its blobs.
package import Digests
package import Layers
import SystemPackage

extension LayerDirectory {
    /// A verified blob of the store that holds the layer in the format of `setting`, made now if there is none.
    ///
    /// - Parameter setting: nil for the standard one, except that a fetched layer may keep the format it came in.
    package func compressed(
        _ diffID: BlobDigest, as setting: CompressionSetting? = nil, cores: Int, checkpoint: @escaping Checkpoint = {}
    ) throws -> CompressedBlob {
        try pins.leaseLayers([diffID])
        guard let known = record(of: diffID) else { throw StoreError.absentLayer(diffID) }
        try pins.leaseBlobs(known.blobs.map(\.digest))
        let stored = StoredForms(storedBlobs(of: known), in: blobs)
        if setting == nil, known.origin == .base, let fetched = try stored.last(where: { $0.setting == nil }) {
            return fetched
        }
        let setting = setting ?? .standard
        if let blob = try stored.last(for: setting) {
            ChunkCache.noteRequest(for: diffID, in: self)
            return blob
        }
        // The files of a fetched layer seldom give its tar again.
        if known.origin == .base || !hasFiles(diffID), let source = try stored.last() {
            return try recompress(source.digest, holding: diffID, as: setting, cores: cores, checkpoint: checkpoint)
        }
        let blob = try LayerPacker(of: diffID, known, in: self, checkpoint: checkpoint).blob(as: setting, cores: cores)
        try remember(blob, of: diffID)
        return blob
    }

    /// Makes another blob of the same tar from a blob of the store. The layer itself need not be here.
    package func recompress(
        _ source: BlobDigest, holding diffID: BlobDigest, as setting: CompressionSetting, cores: Int,
        checkpoint: @escaping Checkpoint = {}
    ) throws -> CompressedBlob {
        let writer = try blobs.begin()
        let stream = try reading(source) {
            try LayerReader(checkpoint: checkpoint)
                .recompress($0, expecting: diffID, as: setting, to: writer.file, cores: cores)
        }
        try pins.leaseBlobs([stream.blob])
        try writer.finish(as: stream.blob)
        let blob = CompressedBlob(digest: stream.blob, byteCount: stream.blobByteCount, compressor: setting.compressor)
        try remember(blob, of: diffID)
        return blob
    }

    /// Makes the blob of another layer from a blob of the store: the same entries, all modified at `seconds`.
    package func copy(
        _ source: BlobDigest, holding diffID: BlobDigest, dated seconds: Int64, as setting: CompressionSetting,
        cores: Int, checkpoint: Checkpoint
    ) throws -> (diffID: BlobDigest, blob: CompressedBlob) {
        let writer = try blobs.begin()
        let stream = try reading(source) {
            try LayerDating.copy(
                $0, expecting: diffID, dated: seconds, as: setting, to: writer.file, cores: cores,
                checkpoint: checkpoint)
        }
        try pins.leaseBlobs([stream.blob])
        try writer.finish(as: stream.blob)
        let blob = CompressedBlob(digest: stream.blob, byteCount: stream.blobByteCount, compressor: setting.compressor)
        return (stream.content, blob)
    }
}

/// Chooses among the blobs of one layer. It gives only a verified blob, and hashes none that it does not need.
private struct StoredForms {
    private let forms: [CompressedBlob]
    private let blobs: BlobDirectory

    init(_ forms: [CompressedBlob], in blobs: BlobDirectory) {
        self.forms = forms
        self.blobs = blobs
    }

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

extension BlobDirectory {
    /// By its first bytes, since the store knows blobs and not media types; nil when it is not compressed.
    package func format(of blob: BlobDigest) throws -> CompressionSetting.Format? {
        let file = try open(blob)
        defer { try? file.close() }
        return try CompressionSetting.Format(of: ByteSource(file))
    }
}
