// Chooses the media types, annotations and attestations of an image's manifests and index.
import Digests
package import Images

/// This is one annotation, with the level and the platform that it applies to.
package struct ImageAnnotation: Hashable, Sendable {
    package enum Level: String, CaseIterable, Sendable {
        case manifest, index
        case manifestDescriptor = "manifest-descriptor"
        case indexDescriptor = "index-descriptor"
    }

    package let level: Level
    /// Nil for every platform.
    package let platform: Platform?
    package let key: String
    package let value: String

    package init(level: Level, platform: Platform?, key: String, value: String) {
        self.level = level
        self.platform = platform
        self.key = key
        self.value = value
    }
}

/// A style writes manifests in Docker's form where it can. It uses OCI's when that is asked for, or when layers,
/// annotations or attestations need it.
package struct ImageStyle: Sendable {
    private let isOCI: Bool
    private let annotations: [ImageAnnotation]
    /// Only an index holds it.
    let attestation: ImageAttestation?

    /// Docker's form where the layers allow it.
    package static let standard = ImageStyle(isOCI: false)

    /// Docker's form has no annotations or attestations, so any of them chooses OCI's. Of two annotations with one key
    /// the later counts.
    package init(isOCI: Bool, annotations: [ImageAnnotation] = [], attestation: ImageAttestation? = nil) {
        self.isOCI = isOCI || !annotations.isEmpty || attestation != nil
        self.attestation = attestation
        self.annotations = annotations
    }

    /// The same with annotations for each manifest and for the index. Those that the style has already win.
    func adding(_ values: [String: String]) -> ImageStyle {
        let added = values.flatMap { key, value in
            [ImageAnnotation.Level.manifest, .index].map {
                ImageAnnotation(level: $0, platform: nil, key: key, value: value)
            }
        }
        return ImageStyle(isOCI: isOCI, annotations: added + annotations, attestation: attestation)
    }

    func manifest(config: Descriptor, layers: [Descriptor], for platform: Platform?) -> Manifest {
        let plain = (isOCI ? .oci : ImageForm(for: layers)).manifest(config: config, layers: layers)
        return Manifest(
            mediaType: plain.mediaType, config: plain.config, layers: plain.layers,
            annotations: values(at: .manifest, for: platform))
    }

    func index(_ images: [(platform: Platform, manifest: Descriptor)], attested: [Descriptor]) -> ManifestIndex {
        ManifestIndex(
            mediaType: ManifestIndex(images).mediaType,
            manifests: images.map { descriptor(of: $1, for: $0) } + attested,
            annotations: values(at: .index, for: nil))
    }

    /// How an index or a layout refers to a manifest or, without `platform`, to an index.
    func descriptor(of document: Descriptor, for platform: Platform?) -> Descriptor {
        Descriptor(
            mediaType: document.mediaType, digest: document.digest, size: document.size, platform: platform,
            annotations: values(at: platform == nil ? .indexDescriptor : .manifestDescriptor, for: platform))
    }

    /// One for the platform comes before one for all.
    private func values(at level: ImageAnnotation.Level, for platform: Platform?) -> [String: String] {
        let own = annotations.filter { $0.level == level }
        let ordered = own.filter { $0.platform == nil } + own.filter { $0.platform != nil && $0.platform == platform }
        return Dictionary(ordered.map { ($0.key, $0.value) }) { $1 }
    }
}
