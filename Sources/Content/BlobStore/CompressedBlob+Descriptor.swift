// Says how a manifest names a compressed layer.
package import Images
import Layers

extension CompressedBlob {
    package func descriptor(in store: Store) throws -> Descriptor {
        let format = try setting?.format ?? store.blobs.format(of: digest)
        return Descriptor(mediaType: format.mediaType, digest: digest, size: byteCount)
    }
}
