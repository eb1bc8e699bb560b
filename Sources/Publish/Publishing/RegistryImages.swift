// Reads the images of stages from a repository of a registry.
package import BlobStore
package import Digests
import Fetching
package import Images
package import Registry
package import Stages

/// A stage's manifest does not change, so its documents are fetched once and cached in the store. A cached stage is no
/// proof that its tag still exists.
package struct RegistryImages: PublishedLayers, OwnStages {
    package var isLocal: Bool { false }

    let client: RegistryClient
    let repository: RepositoryName
    private let store: Store
    /// The directory of cached tags.
    private let cache: String

    package init(client: RegistryClient, repository: RepositoryName, store: Store) {
        self.client = client
        self.repository = repository
        self.store = store
        cache = TagFolder.of(repository: repository.description)
    }

    /// What is known of a stage; errors of the registry say whether it is gone or broken.
    func summary(_ id: StageID) async throws -> StageSummary {
        if let known = try remembered(id), known.labels != nil, store.blobs.contains(known.manifestDigest),
            store.blobs.contains(known.configDigest)
        {
            return known
        }
        return try await stored(id).summary
    }

    func remembered(_ id: StageID) throws -> StageSummary? {
        try StageSummary(of: id, in: cache, store)
    }

    /// Nil when the stage is gone or broken.
    func summaryIfUsable(_ id: StageID) async throws -> StageSummary? {
        do {
            return try await summary(id)
        } catch let error as RegistryError where error.isNotFound || error.isBroken {
            return nil
        } catch is UnusableStage, is ImageError { return nil }
    }

    /// The image of a stage; errors are those of `summary`.
    func stored(_ id: StageID) async throws -> StoredImage {
        if let known = try remembered(id), let image = try? StoredImage.read(known.manifestDigest, from: store.blobs) {
            return image
        }
        let fetched = try await client.manifest(.tag(id.description), of: repository)
        guard case .image(let manifest) = try fetched.decoded() else {
            throw UnusableStage(description: "it is an image index")
        }
        let config = try await config(manifest.config)
        try store.blobs.write(expecting: fetched.digest) { try $0.append(fetched.bytes) }
        let image = try StoredImage(manifest, digest: fetched.digest, config: config)
        try remember(id, image.summary)
        return image
    }

    /// The manifest of a stage, byte for byte.
    func document(_ id: StageID) async throws -> EncodedDocument { try document(of: await stored(id)) }

    func document(of image: StoredImage) throws -> EncodedDocument {
        EncodedDocument(
            bytes: try store.blobs.read(image.manifestDigest, atMost: Manifest.bytesMax),
            mediaType: image.manifest.mediaType)
    }

    /// The stage `id` has the manifest `digest`, which with its config is in the store.
    @discardableResult
    func remember(_ id: StageID, _ digest: BlobDigest) throws -> StoredImage {
        guard let image = try StoredImage.read(digest, from: store.blobs) else {
            throw PublishingError("the manifest of \(repository):\(id) vanished from \(store.root)")
        }
        try remember(id, image.summary)
        return image
    }

    func remember(_ id: StageID, _ summary: StageSummary) throws {
        let text = Array(summary.text.utf8)
        // A tag that was deleted may come back with the same image in another form.
        if case .exists(let old) = try store.tags.create(id.description, of: cache, text),
            StageSummary(old)?.manifestDigest != summary.manifestDigest
        {
            try forget(id)
            _ = try store.tags.create(id.description, of: cache, text)
        }
    }

    /// Nil when it is not in the store, or larger.
    func storedConfig(_ id: StageID, atMost bytesMax: Int) -> [UInt8]? {
        try? remembered(id).map { try store.blobs.read($0.configDigest, atMost: bytesMax) }
    }

    func forget(_ id: StageID) throws { try store.tags.remove(id.description, of: cache) }

    /// Has requests retried for up to `timeout` while the registry is unavailable. A store that knows stages of the repo
    /// proves that its address is right, so the registry is waited for even if it is down from the start.
    package func waitOutOutages(upTo timeout: Duration) {
        client.waitOutOutages(of: repository, upTo: timeout) { [store, cache] in
            (try? store.tags.list(cache).isEmpty) == false
        }
    }

    /// Verified, and in the store afterwards.
    private func config(_ config: Descriptor) async throws -> [UInt8] {
        if let stored = try? store.blobs.read(config.digest, atMost: ImageConfig.bytesMax) { return stored }
        guard config.size <= Int64(ImageConfig.bytesMax) else {
            throw UnusableStage(
                description: "its config has \(config.size) bytes; the limit is \(ImageConfig.bytesMax)")
        }
        let bytes = try await client.document(config, of: repository)
        try store.blobs.write(expecting: config.digest) { try $0.append(bytes) }
        return bytes
    }

    package func image(of stage: StageID) async throws -> BaseImage {
        guard let reference = ImageReference(repository, tag: stage.description) else {
            throw PublishingError("\(stage) is not a valid tag")
        }
        return try await stored(stage).base(reference)
    }

    package func image(named name: String) async throws -> BaseImage? {
        guard let reference = try? ImageReference(name), let id = stage(reference) else { return nil }
        return try await image(of: id)
    }

    package func stage(_ reference: ImageReference) -> StageID? {
        reference.repository == repository ? reference.tag.flatMap { StageID(tag: $0) } : nil
    }
}

/// A tag has the name of a stage, but does not hold a usable image.
struct UnusableStage: Error, CustomStringConvertible {
    let description: String
    /// Its tag holds nothing: not any more, or not yet.
    var isEmpty = false
}
