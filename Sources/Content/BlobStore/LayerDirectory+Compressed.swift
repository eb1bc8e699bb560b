// Provides the compressed blobs of layers.
package import Digests
package import Images
package import Layers
import SystemPackage

extension LayerDirectory {
    /// Returns a verified blob that holds the layer in the format of `setting`, and builds one if there is none.
    ///
    /// - Parameter setting: nil for the standard one, except that a fetched layer may keep the format it came in.
    package func compressed(
        _ diffID: BlobDigest, as setting: CompressionSetting? = nil, cores: Int, checkpoint: @escaping Checkpoint = {}
    ) throws -> CompressedBlob {
        try LayerCompressor(layers: self).blob(of: diffID, as: setting, cores: cores, checkpoint)
    }

    /// Makes another blob of the same tar from a blob of the store. The layer itself need not be here.
    package func recompress(
        _ source: BlobDigest, holding diffID: BlobDigest, as setting: CompressionSetting, cores: Int,
        checkpoint: @escaping Checkpoint = {}
    ) throws -> CompressedBlob {
        let blob = try LayerCompressor(layers: self).convert(source, to: setting) {
            try LayerReader(checkpoint: checkpoint).recompress($0, expecting: diffID, as: setting, to: $1, cores: cores)
        }.blob
        try remember(blob, of: diffID)
        return blob
    }

    /// Makes the blob of another layer from a blob of the store: the same entries, all modified at `seconds`.
    package func copy(
        _ source: BlobDigest, holding diffID: BlobDigest, dated seconds: Int64, as setting: CompressionSetting,
        cores: Int, checkpoint: Checkpoint
    ) throws -> (diffID: BlobDigest, blob: CompressedBlob) {
        try LayerCompressor(layers: self).convert(source, to: setting) {
            try LayerDating.copy(
                $0, expecting: diffID, dated: seconds, as: setting, to: $1, cores: cores, checkpoint: checkpoint)
        }
    }
}

extension BlobDirectory {
    /// Detects the format from the first bytes, since the store has no media types.
    package func format(of blob: BlobDigest) throws -> LayerCompression {
        let file = try open(blob)
        defer { try? file.close() }
        return try LayerCompression(of: ByteSource(file))
    }
}
