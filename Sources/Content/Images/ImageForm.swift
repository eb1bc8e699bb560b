// The two forms of an image's manifest, Docker's and OCI's: each has names of its own for the parts, and clients refuse
// a manifest that mixes them.

package enum ImageForm: Sendable {
    case docker, oci

    /// Docker's, unless a layer is packed with zstd or not at all, for which it has no name that all clients know.
    package init(for layers: [Descriptor]) {
        self = layers.contains { ($0.mediaType.compression ?? .gzip) != .gzip } ? .oci : .docker
    }

    /// Of the same parts, whatever their types were called.
    package func manifest(config: Descriptor, layers: [Descriptor]) -> Manifest {
        let layers = layers.map { layer in
            Descriptor(
                mediaType: type(of: layer), digest: layer.digest, size: layer.size,
                annotations: self == .oci ? layer.annotations : [:])
        }
        let config = Descriptor(
            mediaType: self == .oci ? .ociConfig : .dockerConfig, digest: config.digest, size: config.size)
        return Manifest(mediaType: self == .oci ? .ociManifest : .dockerManifest, config: config, layers: layers)
    }

    private func type(of layer: Descriptor) -> MediaType {
        switch (layer.mediaType.compression, self) {
        case (.uncompressed, .docker): .dockerLayerTar
        case (.uncompressed, .oci): .ociLayerTar
        case (.gzip, .docker): .dockerLayerGzip
        case (.gzip, .oci): .ociLayerGzip
        case (.zstd, .docker): .dockerLayerZstd
        case (.zstd, .oci): .ociLayerZstd
        case (nil, _): layer.mediaType
        }
    }
}
