// Reads the images that a build report names, for commands that use them in place of a build (RunAndExport.md).
package import BlobStore
import Digests
package import Fetching
import Images
package import Registry
package import Reports
import Stages
import Synchronization

/// An image of a registry is read by its digest and from the repo that the report names, so a moved tag has no effect.
package final class ReportedStages: Sendable {
    private typealias PlatformImage = (id: StageID, platform: Platform, image: BaseImage)

    private let images = Mutex<[StageID: BaseImage]>([:])

    package init() {}

    /// `own` itself unless an image was added. It keeps the other stages, such as the parents of an added one.
    package func preferred(to own: any OwnStages & PublishedLayers) -> any OwnStages & PublishedLayers {
        let images = images.withLock { $0 }
        if images.isEmpty { return own }
        return Combined(images: images, own: own)
    }

    /// Returns the record by which commands find the image.
    package func add(_ entry: BuildReportEntry, client: RegistryClient, local: LocalImages, store: Store) async throws
        -> ImageRecord
    {
        let found: (index: BlobDigest?, platforms: [PlatformImage])
        if let digest = entry.digest {
            found = try await Self.pull(entry, digest, client)
        } else {
            found = try await Self.read(entry, from: local, store)
        }
        images.withLock { for item in found.platforms { $0[item.id] = item.image } }
        let records = found.platforms.map { id, platform, image in
            let facts = StageFacts(
                id: id, name: entry.reference, imageID: image.manifest.config.digest,
                manifestDigest: entry.digest == nil ? nil : image.manifestDigest,
                createdAt: Timestamp.nanoseconds(image.config.created) ?? 0,
                byteCount: image.manifest.layers.reduce(0) { $0 + $1.size }, addedByteCount: nil, commit: "")
            return ImageRecord(
                name: entry.name, configType: .unknown, repo: entry.repo, facts: facts.tagged(entry.tag),
                platform: platform.description, isFinal: entry.isFinal, isRebuilt: false, duration: .zero, stages: [])
        }
        guard let first = records.first else { throw PublishingError("its index lists no image") }
        guard let index = found.index else { return first }
        let id = StageID(indexOf: found.platforms.map(\.id.description))
        let facts = StageFacts(index: id, repo: entry.repo, digest: index, isRemote: entry.digest != nil)
        return ImageRecord(index: facts.named(entry.reference).tagged(entry.tag), repo: entry.repo, of: records)
    }

    private static func pull(_ entry: BuildReportEntry, _ digest: BlobDigest, _ client: RegistryClient) async throws
        -> (BlobDigest?, [PlatformImage])
    {
        let reference = try ImageReference(entry.reference)
        func image(_ digest: BlobDigest) async throws -> BaseImage {
            let pinned = try ImageReference("\(entry.repo)@\(digest)")
            // The platform chooses only within an index.
            let pulled = try await client.pullManifest(pinned, platform: Platform(os: "linux", architecture: "amd64"))
            return BaseImage(
                reference: reference, manifestDigest: pulled.manifestDigest, manifest: pulled.manifest,
                config: pulled.config)
        }
        // An env report names no stages of an index. The ID only has to tell the images of one command apart.
        func unnamed(_ digest: BlobDigest) -> StageID { StageID(digest: StageDigest(of: [digest.hex]), timestamp: 0) }
        guard case .index(let index) = try await client.manifest(.digest(digest), of: reference.repository).decoded()
        else {
            let image = try await image(digest)
            return (nil, [(StageID(tag: entry.tag) ?? unnamed(digest), image.config.platform, image)])
        }
        var platforms: [PlatformImage] = []
        for manifest in index.manifests where !manifest.isAttestation {
            let image = try await image(manifest.digest)
            let platform = manifest.platform ?? image.config.platform
            platforms.append((entry.lastStage(of: platform.description) ?? unnamed(manifest.digest), platform, image))
        }
        return (digest, platforms)
    }

    private static func read(_ entry: BuildReportEntry, from local: LocalImages, _ store: Store) async throws
        -> (BlobDigest?, [PlatformImage])
    {
        if let id = StageID(tag: entry.tag) {
            let image = try await local.image(of: id)
            guard entry.imageID == nil || entry.imageID == image.manifest.config.digest else {
                throw PublishingError("the store \(store.root) has another image under its tag")
            }
            return (nil, [(id, image.config.platform, image)])
        }
        guard StageDigest(entry.tag) != nil, let digest = entry.imageID,
            let index = try store.tags.read(entry.tag, of: local.folder).flatMap(IndexedStages.init(stored:))
        else { throw PublishingError("it has no digest, and is not in the store \(store.root)") }
        var platforms: [PlatformImage] = []
        for item in index.entries {
            platforms.append((item.stage, item.platform, try await local.image(of: item.stage)))
        }
        return (digest, platforms)
    }

    private struct Combined: OwnStages, PublishedLayers {
        let images: [StageID: BaseImage]
        let own: any OwnStages & PublishedLayers

        var isLocal: Bool { own.isLocal }
        func stage(_ reference: ImageReference) -> StageID? { own.stage(reference) }
        func image(named name: String) async throws -> BaseImage? { try await own.image(named: name) }

        func image(of stage: StageID) async throws -> BaseImage {
            if let image = images[stage] { return image }
            return try await own.image(of: stage)
        }
    }
}
