// Finds a platform's image below a manifest or an index, in a registry or an OCI layout.
package import Digests
package import Images

package struct ImageResolver {
    package typealias Document = (bytes: [UInt8], decoded: ManifestDocument)

    private let repository: RepositoryName
    private let readManifest: (Descriptor) async throws -> Document
    private let readConfig: (Descriptor) async throws -> [UInt8]

    /// Both readers check the bytes against their digest.
    package init(
        repository: RepositoryName, manifest: @escaping (Descriptor) async throws -> Document,
        config: @escaping (Descriptor) async throws -> [UInt8]
    ) {
        self.repository = repository
        readManifest = manifest
        readConfig = config
    }

    package func image(for platform: Platform, at root: Document, digest: BlobDigest) async throws -> ResolvedImage {
        switch root.decoded {
        case .image(let manifest): try await image(manifest, root.bytes, digest: digest, root: digest)
        case .index(let index): try await search(index, for: platform, root: digest)
        }
    }

    /// Most manifests and nested indexes that are read in search of one image.
    private static let indexEntriesReadMax = 32

    /// Depth first, best candidate first. Of an entry that declares no platform, the config's counts.
    private func search(
        _ index: ManifestIndex, for platform: Platform, root: BlobDigest
    ) async throws -> ResolvedImage {
        var pending = index.candidates(for: platform)
        var available = index.platforms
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
            switch try await readManifest(entry) {
            case (_, .index(let nested)):
                pending = nested.candidates(for: platform) + pending
                available += nested.platforms
            case (let bytes, .image(let manifest)):
                // Signatures and other artifacts declare no platform.
                guard entry.platform != nil || manifest.config.mediaType.isConfig else { continue }
                let image = try await image(manifest, bytes, digest: entry.digest, root: root)
                if entry.platform != nil || platform.distance(to: image.config.platform) != nil { return image }
                available.append(image.config.platform)
            }
        }
        // A nested index may lack the platform that its entry declares.
        var listed: Set = [platform]
        throw ImageError.noSuchPlatform(wanted: platform, available: available.filter { listed.insert($0).inserted })
    }

    private func image(
        _ manifest: Manifest, _ bytes: [UInt8], digest: BlobDigest, root: BlobDigest
    ) async throws -> ResolvedImage {
        try manifest.checkIsImage()
        let configBytes = try await readConfig(manifest.config)
        let config = try ImageConfig(configBytes)
        try manifest.check(config: config)
        return ResolvedImage(
            repository: repository, rootDigest: root, manifest: manifest, manifestBytes: bytes,
            manifestDigest: digest, config: config, configBytes: configBytes)
    }
}
