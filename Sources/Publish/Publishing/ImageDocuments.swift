// Builds the configs, manifests and index of exported content, as files hold them.
package import Digests
package import Images
import Tasks

/// These are the digests that a name stands for after an export.
package struct ImageIdentity: Hashable, Sendable {
    /// The descriptor of the manifest or the index.
    package let descriptor: Descriptor
    /// Nil for an index.
    package let config: BlobDigest?
}

/// These are all documents and layers of one exported name. Each document comes after those that it refers to.
package struct ImageDocuments: Sendable {
    typealias NamedLayer = (blob: Descriptor, layer: ImageLayer)

    package let identity: ImageIdentity
    /// The layers of all images, each image's lowest first.
    let layers: [NamedLayer]
    /// Each comes after those that it names.
    let documents: [EncodedDocument]

    package var layerBlobs: [(blob: Descriptor, diffID: BlobDigest)] { layers.map { ($0.blob, $0.layer.diffID) } }

    static let layoutVersion = Array(#"{"imageLayoutVersion":"1.0.0"}"#.utf8)
    static let referenceKey = "org.opencontainers.image.ref.name"
    static let fullNameKey = "io.containerd.image.name"

    /// - Parameter name: gives the blob that a manifest names for a layer, and where to read it.
    init(
        _ content: ExportedContent, style: ImageStyle, name: @escaping @Sendable (ImageLayer) async throws -> NamedLayer
    ) async throws {
        let style = style.adding(content.annotations)
        var layers: [NamedLayer] = []
        var documents: [EncodedDocument] = []
        func add(_ image: ExportedImage, for platform: Platform) async throws -> Descriptor {
            let named = try await mapBounded(image.layers, atOnce: ImageExport.layersAtOnce, name)
            layers += named
            let config = image.config.encoded()
            let manifest = style.manifest(config: config.descriptor, layers: named.map(\.blob), for: platform).encoded()
            documents += [config, manifest]
            return manifest.descriptor
        }
        switch content {
        case .image(let image):
            let platform = image.config.platform
            let descriptor = style.descriptor(of: try await add(image, for: platform), for: platform)
            identity = ImageIdentity(descriptor: descriptor, config: documents[0].digest)
        case .index(let entries):
            var manifests: [(platform: Platform, manifest: Descriptor)] = []
            var attested: [ImageAttestation.Documents] = []
            for (platform, image) in entries {
                let manifest = try await add(image, for: platform)
                manifests.append((platform, manifest))
                guard let attestation = style.attestation else { continue }
                let blobs = layers.suffix(image.layers.count).map(\.blob)
                attested.append(attestation.documents(about: manifest, layers: blobs, for: platform))
            }
            documents += attested.flatMap { $0.blobs + [$0.manifest] }
            let index = style.index(manifests, attested: attested.map(\.entry)).encoded()
            documents.append(index)
            identity = ImageIdentity(descriptor: style.descriptor(of: index.descriptor, for: nil), config: nil)
        }
        self.documents = documents
        self.layers = layers
    }

    /// An entry of index.json.
    func entry(annotatedWith names: [String: String]) -> Descriptor {
        let top = identity.descriptor
        return Descriptor(
            mediaType: top.mediaType, digest: top.digest, size: top.size, platform: top.platform,
            annotations: top.annotations.merging(names) { $1 })
    }

    /// As containerd names an image in a layout, and as `docker load` reads it: by its tag, and in full.
    func entry(named name: ImageReference) -> Descriptor {
        entry(annotatedWith: [Self.referenceKey: name.target, Self.fullNameKey: name.normal])
    }
}
