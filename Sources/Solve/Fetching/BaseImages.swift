// Resolves the names of base images: a stage of this build's repo, or an image of a registry; each once per build.
package import Digests
package import Images
package import Registry
package import Stages
import Synchronization
import Tasks

/// Stages of the build's own repo that Dockerfiles name as bases, `REPO:TAG` as dependencies give it.
package protocol OwnStages: Sendable {
    /// The image behind `name`; nil when the name is not one of the repo's.
    func image(named name: String) async throws -> BaseImage?
}

package final class BaseImages: Sendable {
    package typealias Check = @Sendable (BaseImage) async throws -> Void

    /// What a name stood for when it was first looked up.
    private enum Resolved {
        case single(BaseImage)
        case index(BlobDigest, [Platform: BaseImage])
    }

    private let registry: RegistryClient
    private let own: (any OwnStages)?
    private let check: Check?
    private let flights = SingleFlight<String>()
    private let known = Mutex<[String: Resolved]>([:])

    /// - Parameters:
    ///   - own: nil if every name is looked up in a registry.
    ///   - check: gets each image of a registry before the build does.
    package init(registry: RegistryClient, own: (any OwnStages)?, check: Check? = nil) {
        self.check = check
        self.registry = registry
        self.own = own
    }

    /// The image that `name` stands for now. A tag is looked up once per build, so that all images and platforms of the
    /// build agree. Without an index the image may be for another platform.
    package func image(named name: String, for platform: Platform) async throws -> BaseImage {
        try await resolved(name, platform).image
    }

    /// What werf's `fromLatest` hashes: the digest of the index that `name` stands for, or else of the image's config.
    package func id(named name: String, for platform: Platform) async throws -> BlobDigest {
        let (image, index) = try await resolved(name, platform)
        return index ?? image.manifest.config.digest
    }

    /// What the registry has under `name`: the digest of its index, or else of its manifest.
    package func rootDigest(named name: String, for platform: Platform) async throws -> BlobDigest {
        let (image, index) = try await resolved(name, platform)
        return index ?? image.manifestDigest
    }

    private func resolved(_ name: String, _ platform: Platform) async throws -> (image: BaseImage, index: BlobDigest?) {
        try await flights.run(name) {
            var index: BlobDigest? = nil
            var images: [Platform: BaseImage] = [:]
            switch known.withLock({ $0[name] }) {
            case .single(let image): return (image, nil)
            case .index(let digest, let found):
                index = digest
                images = found
            case nil: break
            }
            if let image = images[platform] { return (image, index) }
            let found = try await resolve(name, platform, in: index)
            images[platform] = found.image
            known.withLock { [images] in $0[name] = found.index.map { .index($0, images) } ?? .single(found.image) }
            return found
        }
    }

    private func resolve(
        _ name: String, _ platform: Platform, in index: BlobDigest?
    ) async throws -> (image: BaseImage, index: BlobDigest?) {
        if index == nil, let image = try await own?.image(named: name) { return (image, nil) }
        let reference = try ImageReference(name)
        let pinned = index.flatMap { ImageReference(reference.repository, tag: reference.tag, digest: $0) }
        let resolved = try await registry.pullManifest(pinned ?? reference, platform: platform)
        let image = BaseImage(
            reference: reference, manifestDigest: resolved.manifestDigest, manifest: resolved.manifest,
            config: resolved.config)
        try await check?(image)
        return (image, resolved.rootDigest == resolved.manifestDigest ? nil : resolved.rootDigest)
    }
}
