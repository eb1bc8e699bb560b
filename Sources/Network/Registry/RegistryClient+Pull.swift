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
            switch try root.decoded() {
            case .image(let manifest): return try await image(manifest, root, root: root.digest, repository)
            case .index(let index): return try await search(index, for: platform, root: root.digest, repository, asked)
            }
        } catch let error as ImageError {
            throw asked.unusable(error)
        }
    }

    /// Most manifests and nested indexes that are read in search of one image.
    private static let indexEntriesReadMax = 32

    /// Depth first, best candidate first. Of an entry that declares no platform, the config's counts.
    private func search(
        _ index: ManifestIndex, for platform: Platform, root: BlobDigest, _ repository: RepositoryName, _ asked: Asked
    ) async throws -> ResolvedImage {
        var (pending, available) = (index.candidates(for: platform), index.platforms)
        var count = 0
        while !pending.isEmpty {
            count += 1
            guard count <= Self.indexEntriesReadMax else {
                throw ImageError.document(
                    kind: "index",
                    reason: "\(Self.indexEntriesReadMax) nested indexes and entries without a platform, which is the "
                        + "limit, gave no image for \(platform): name the image by the digest of its manifest")
            }
            let entry = pending.removeFirst()
            switch try await referenced(entry, repository, asked) {
            case (_, .index(let nested)):
                pending = nested.candidates(for: platform) + pending
                available += nested.platforms
            case (let fetched, .image(let manifest)):
                // Signatures and other artifacts declare no platform.
                guard entry.platform != nil || manifest.config.mediaType.isConfig else { continue }
                let image = try await image(manifest, fetched, root: root, repository)
                if entry.platform != nil || platform.distance(to: image.config.platform) != nil { return image }
                available.append(image.config.platform)
            }
        }
        // A nested index may lack the platform that its entry declares.
        var listed: Set = [platform]
        throw ImageError.noSuchPlatform(wanted: platform, available: available.filter { listed.insert($0).inserted })
    }

    private func image(
        _ manifest: Manifest, _ fetched: FetchedManifest, root: BlobDigest, _ repository: RepositoryName
    ) async throws -> ResolvedImage {
        try manifest.checkIsImage()
        let configBytes = try await document(manifest.config, of: repository)
        let config = try ImageConfig(configBytes)
        try manifest.check(config: config)
        return ResolvedImage(
            repository: repository, rootDigest: root, manifest: manifest, manifestBytes: fetched.bytes,
            manifestDigest: fetched.digest, config: config, configBytes: configBytes)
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
