// The list of an image's manifests, one for each platform: Docker's manifest list or OCI's index.

package struct ManifestIndex: Hashable, Sendable {
    /// `dockerIndex` or `ociIndex`.
    package let mediaType: MediaType
    package let manifests: [Descriptor]
    package let annotations: [String: String]

    /// Most entries of one index.
    package static let manifestsMax = 1_000

    package init(mediaType: MediaType = .dockerIndex, manifests: [Descriptor], annotations: [String: String] = [:]) {
        self.mediaType = mediaType
        self.manifests = manifests
        self.annotations = annotations
    }

    /// Of one manifest for each platform, in the given order. Docker's form, unless a manifest has OCI's.
    package init(_ images: [(platform: Platform, manifest: Descriptor)]) {
        let entries = images.map {
            Descriptor(mediaType: $1.mediaType, digest: $1.digest, size: $1.size, platform: $0)
        }
        self.init(
            mediaType: entries.contains { $0.mediaType == .ociManifest } ? .ociIndex : .dockerIndex, manifests: entries)
    }

    package var inOCIForm: ManifestIndex {
        ManifestIndex(mediaType: .ociIndex, manifests: manifests, annotations: annotations)
    }

    /// Whether both give the same manifest for each platform, whatever their form, order, annotations and attestations.
    package func listsSameImages(as other: ManifestIndex) -> Bool { bareEntries == other.bareEntries }

    private var bareEntries: Set<Descriptor> {
        Set(
            manifests.filter { !$0.isAttestation }.map {
                Descriptor(mediaType: $0.mediaType, digest: $0.digest, size: $0.size, platform: $0.platform)
            })
    }

    /// Platforms with an image, in the order of the index.
    package var platforms: [Platform] { manifests.filter { !$0.isAttestation }.compactMap(\.platform) }

    /// The manifest that is declared to run best on `platform`.
    package func manifest(for platform: Platform) throws(ImageError) -> Descriptor {
        guard let best = candidates(for: platform).first(where: { $0.mediaType.isManifest && $0.platform != nil })
        else { throw .noSuchPlatform(wanted: platform, available: platforms) }
        return best
    }

    /// The manifests and nested indexes that may hold an image for `platform`, in containerd's order: the same platform,
    /// older variants from the newest on, then entries that declare none. Equals keep their order.
    package func candidates(for platform: Platform) -> [Descriptor] {
        let entries = manifests.filter { !$0.isAttestation && ($0.mediaType.isManifest || $0.mediaType.isIndex) }
        let declared = entries.compactMap { entry in
            entry.platform.flatMap(platform.distance).map { (distance: $0, entry: entry) }
        }
        return declared.sorted { $0.distance < $1.distance }.map(\.entry) + entries.filter { $0.platform == nil }
    }

    /// The same bytes for the same value. Docker's form has no annotations: they are left out.
    package func encoded() -> EncodedDocument {
        var members: [String: CanonicalJSON] = [
            "schemaVersion": .number(2), "mediaType": .text(mediaType.name),
            "manifests": .array(manifests.map(\.json)),
        ]
        if mediaType == .ociIndex { members.set("annotations", annotations) }
        return EncodedDocument(bytes: CanonicalJSON.object(members).bytes, mediaType: mediaType)
    }
}
