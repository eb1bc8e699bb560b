// Stores the in-toto statements about each image of an index, as BuildKit does (its attestation-storage.md).
package import Digests
package import Images

/// An attestation is one more manifest in the index, which refers to its image by digest. Its platform is
/// unknown/unknown, so no engine runs it.
package struct ImageAttestation: Sendable {
    package typealias Statement = (predicateType: String, bytes: [UInt8])
    package typealias Source = @Sendable (Platform, _ manifest: BlobDigest, _ layers: [Descriptor]) -> [Statement]

    struct Documents {
        /// The config and the statements.
        let blobs: [EncodedDocument]
        let manifest: EncodedDocument
        /// For the index.
        let entry: Descriptor
    }

    private let isArtifact: Bool
    private let statements: Source

    private static let artifactType = "application/vnd.docker.attestation.manifest.v1+json"
    /// Keeps engines from running it.
    private static let platform = Platform(os: "unknown", architecture: "unknown")

    /// - Parameter isArtifact: false for the older form, which has an image's config and no subject.
    package init(isArtifact: Bool, statements: @escaping Source) {
        self.isArtifact = isArtifact
        self.statements = statements
    }

    func documents(about image: Descriptor, layers: [Descriptor], for platform: Platform) -> Documents {
        let statements = statements(platform, image.digest, layers)
        let blobs = statements.map { EncodedDocument(bytes: $0.bytes, mediaType: .inToto) }
        let layers = zip(blobs, statements).map {
            Descriptor(
                mediaType: .inToto, digest: $0.digest, size: $0.descriptor.size,
                annotations: ["in-toto.io/predicate-type": $1.predicateType])
        }
        let config = config(of: blobs)
        var members: [String: CanonicalJSON] = [
            "schemaVersion": .number(2), "mediaType": .text(MediaType.ociManifest.name),
            "config": config.descriptor.json, "layers": .array(layers.map(\.json)),
        ]
        if isArtifact {
            members["artifactType"] = .text(Self.artifactType)
            members["subject"] = Descriptor(mediaType: image.mediaType, digest: image.digest, size: image.size).json
        }
        let manifest = EncodedDocument(bytes: CanonicalJSON.object(members).bytes, mediaType: .ociManifest)
        let entry = Descriptor(
            mediaType: .ociManifest, digest: manifest.digest, size: manifest.descriptor.size, platform: Self.platform,
            annotations: [
                "vnd.docker.reference.type": "attestation-manifest",
                "vnd.docker.reference.digest": image.digest.description,
            ])
        return Documents(blobs: [config] + blobs, manifest: manifest, entry: entry)
    }

    private func config(of statements: [EncodedDocument]) -> EncodedDocument {
        guard !isArtifact else { return EncodedDocument(bytes: Array("{}".utf8), mediaType: .ociEmpty) }
        var config = ImageConfig(platform: Self.platform)
        config.diffIDs = statements.map(\.digest)
        return config.encoded(as: .ociConfig)
    }
}
