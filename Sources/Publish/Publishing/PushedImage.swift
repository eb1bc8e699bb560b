// Prepares an image's documents for a registry.
import BlobStore
import Digests
import Images
import Layers
import Registry

/// These are the manifest and config of an image on its way to a registry. An existing image keeps its bytes, unless it
/// needs a placeholder layer.
struct PushedImage: Sendable {
    let manifest: Manifest
    let document: EncodedDocument
    let config: EncodedDocument
    private var style = ImageStyle.standard
    private var platform: Platform?

    /// With new documents. `platform` chooses among the annotations of `style`.
    init(_ config: EncodedDocument, layers: [Descriptor], style: ImageStyle = .standard, platform: Platform? = nil) {
        manifest = style.manifest(config: config.descriptor, layers: layers, for: platform)
        document = manifest.encoded()
        self.config = config
        self.style = style
        self.platform = platform
    }

    /// Byte for byte as the store has it.
    init(_ manifest: Manifest, digest: BlobDigest, in store: Store) throws {
        self.manifest = manifest
        document = EncodedDocument(
            bytes: try store.blobs.read(digest, atMost: Manifest.bytesMax), mediaType: manifest.mediaType)
        config = try Self.config(of: manifest, in: store)
    }

    static func config(of manifest: Manifest, in store: Store) throws -> EncodedDocument {
        EncodedDocument(
            bytes: try store.blobs.read(manifest.config.digest, atMost: ImageConfig.bytesMax),
            mediaType: manifest.config.mediaType)
    }

    /// Itself if it has layers. Otherwise the same with a placeholder layer, which is pushed to `repository` and kept in the
    /// store; its config, and so its image ID, is another.
    func withLayer(in repository: RepositoryName, _ client: RegistryClient, _ store: Store) async throws -> PushedImage
    {
        guard manifest.layers.isEmpty else { return self }
        var decoded = try ImageConfig(config.bytes)
        let layer = try EmptyLayer.make(as: CompressionSetting(labelOf: decoded) ?? .standard)
        layer.addAsPlaceholder(to: &decoded)
        try StoredImage.write([layer.document], to: store)
        try await client.push(layer.document, to: repository)
        return PushedImage(decoded.encoded(), layers: [layer.document.descriptor], style: style, platform: platform)
    }

    /// Writes its documents to the store.
    func keep(in store: Store) throws -> StoredImage {
        try StoredImage.write([config, document], to: store)
        return StoredImage(
            manifest: manifest, manifestDigest: document.digest, config: try ImageConfig(config.bytes),
            configDigest: config.digest)
    }
}
