// An in-toto statement about each image of an index, stored as BuildKit does (its attestation-storage.md).
package import Digests
package import Images

package struct ImageAttestation: Sendable {
    struct Documents {
        /// The config and the statement.
        let blobs: [EncodedDocument]
        let manifest: EncodedDocument
        /// For the index.
        let entry: Descriptor
    }

    private let predicateType: String
    private let isArtifact: Bool
    private let statement: @Sendable (Platform, BlobDigest) -> [UInt8]

    private static let artifactType = "application/vnd.docker.attestation.manifest.v1+json"
    /// Keeps engines from running it.
    private static let platform = Platform(os: "unknown", architecture: "unknown")

    /// - Parameters:
    ///   - isArtifact: false for the older form, which has an image's config and no subject.
    ///   - statement: about a platform's manifest; the same bytes at each call.
    package init(
        predicateType: String, isArtifact: Bool, statement: @escaping @Sendable (Platform, BlobDigest) -> [UInt8]
    ) {
        (self.predicateType, self.isArtifact, self.statement) = (predicateType, isArtifact, statement)
    }

    func documents(about image: Descriptor, for platform: Platform) -> Documents {
        let statement = EncodedDocument(bytes: statement(platform, image.digest), mediaType: .inToto)
        let layer = Descriptor(
            mediaType: .inToto, digest: statement.digest, size: statement.descriptor.size,
            annotations: ["in-toto.io/predicate-type": predicateType])
        let config = config(of: statement)
        var members: [String: CanonicalJSON] = [
            "schemaVersion": .number(2), "mediaType": .text(MediaType.ociManifest.name),
            "config": config.descriptor.json, "layers": .array([layer.json]),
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
        return Documents(blobs: [config, statement], manifest: manifest, entry: entry)
    }

    private func config(of statement: EncodedDocument) -> EncodedDocument {
        guard !isArtifact else { return EncodedDocument(bytes: Array("{}".utf8), mediaType: .ociEmpty) }
        var config = ImageConfig(platform: Self.platform)
        config.diffIDs = [statement.digest]
        return config.encoded(as: .ociConfig)
    }
}
