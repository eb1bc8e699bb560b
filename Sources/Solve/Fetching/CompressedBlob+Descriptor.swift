// How a manifest names a compressed layer.
package import BlobStore
package import Images
package import Layers

extension CompressionSetting.Format {
    /// `ImageForm` renames it for the manifest that it ends up in.
    package var mediaType: MediaType {
        switch self {
        case .gzip: .dockerLayerGzip
        case .zstd: .dockerLayerZstd
        case .uncompressed: .dockerLayerTar
        }
    }
}

extension CompressedBlob {
    package func descriptor(in store: Store) throws -> Descriptor {
        let format = try setting?.format ?? store.blobs.format(of: digest)
        return Descriptor(mediaType: format?.mediaType ?? .dockerLayerTar, digest: digest, size: byteCount)
    }
}
