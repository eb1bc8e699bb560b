// From a reference to a checked image: index, manifest, config.
package import Digests
package import Images

/// An image of one platform, all of its documents checked against their digests and each other.
package struct ResolvedImage: Hashable, Sendable {
    package let repository: RepositoryName
    /// What the tag names: the index's digest where there is an index.
    package let rootDigest: BlobDigest
    package let manifest: Manifest
    package let manifestBytes: [UInt8]
    package let manifestDigest: BlobDigest
    package let config: ImageConfig
    package let configBytes: [UInt8]
}

extension RegistryClient {
    /// Resolves `reference` for `platform`; layers are not fetched.
    ///
    /// A tag with a plain manifest is taken whatever its platform is, as Docker takes it: compare
    /// `config.platform`. A part that another part names and that is missing is an error that `isBroken`.
    package func pullManifest(_ reference: ImageReference, platform: Platform) async throws -> ResolvedImage {
        let repository = reference.repository
        let asked = Asked(what: "get the image \(reference)", host: repository.registry)
        let root = try await manifest(ManifestTarget(reference), of: repository)
        do {
            let resolver = ImageResolver(repository: repository) {
                let (fetched, document) = try await self.referenced($0, repository, asked)
                return (fetched.bytes, document)
            } config: {
                try await self.document($0, of: repository)
            }
            return try await resolver.image(for: platform, at: (root.bytes, root.decoded()), digest: root.digest)
        } catch let error as ImageError {
            throw asked.unusable(error)
        }
    }

    /// The document that an index names: its type and size have to be what the index says.
    private func referenced(
        _ entry: Descriptor, _ repository: RepositoryName, _ asked: Asked
    ) async throws -> (FetchedManifest, ManifestDocument) {
        let fetched: FetchedManifest
        do {
            fetched = try await manifest(.digest(entry.digest), of: repository)
        } catch let error as RegistryError where error.isNotFound {
            throw RegistryError(
                .broken, asked, status: error.status, codes: error.codes,
                reason: "its index references the manifest \(entry.digest), which was not found")
        }
        let document = try ManifestDocument(fetched.bytes, contentType: fetched.mediaType ?? entry.mediaType)
        guard document.mediaType == entry.mediaType, Int64(fetched.bytes.count) == entry.size else {
            throw RegistryError(
                .broken, asked, reason: "its index and the manifest \(entry.digest) differ in type or size")
        }
        return (fetched, document)
    }

    /// A small blob, whole and verified.
    package func document(_ blob: Descriptor, of repository: RepositoryName) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        try await fetchBlob(blob.digest, size: blob.size, of: repository, restart: { bytes = [] }) { bytes += $0 }
        return bytes
    }
}
