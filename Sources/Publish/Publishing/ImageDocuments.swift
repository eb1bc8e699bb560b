// The configs, manifests and index of exported content, as files hold them.
package import Digests
package import Images

/// What a name stands for after an export.
package struct ImageIdentity: Hashable, Sendable {
    /// Of the manifest, or of the index.
    package let descriptor: Descriptor
    /// Nil for an index.
    package let config: BlobDigest?
}

package struct ImageDocuments: Sendable {
    package let identity: ImageIdentity
    let images: [ExportedImage]
    /// Each comes after those that it names.
    let documents: [EncodedDocument]

    static let layoutVersion = Array(#"{"imageLayoutVersion":"1.0.0"}"#.utf8)
    static let referenceKey = "org.opencontainers.image.ref.name"

    package init(_ content: ExportedContent, style: ImageStyle) {
        var documents: [EncodedDocument] = []
        func add(_ image: ExportedImage, for platform: Platform) -> Descriptor {
            let config = image.config.encoded()
            let manifest = style.manifest(config: config.descriptor, layers: image.layers, for: platform).encoded()
            documents += [config, manifest]
            return manifest.descriptor
        }
        switch content {
        case .image(let image):
            let platform = image.config.platform
            let descriptor = style.descriptor(of: add(image, for: platform), for: platform)
            identity = ImageIdentity(descriptor: descriptor, config: documents[0].digest)
            images = [image]
        case .index(let entries):
            let manifests = entries.map { (platform: $0, manifest: add($1, for: $0)) }
            for attested in manifests.compactMap({ style.attestation?.documents(about: $1, for: $0) }) {
                documents += attested.blobs + [attested.manifest]
            }
            let index = style.index(manifests).encoded()
            documents.append(index)
            identity = ImageIdentity(descriptor: style.descriptor(of: index.descriptor, for: nil), config: nil)
            images = entries.map(\.image)
        }
        self.documents = documents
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
        entry(annotatedWith: [Self.referenceKey: name.target, "io.containerd.image.name": name.normal])
    }
}
