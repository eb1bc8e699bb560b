// Checks the index of an image's platforms in a registry against its stages, and writes it if it differs.
import Digests
import Fetching
import Images
import Locks
import Registry
import Reports
package import Solver

/// The index lists the last stage of each platform. Nothing of it is cached between builds, because werf pushes it
/// again in each of its builds, with other bytes.
struct RegistryIndex: Sendable {
    let images: RegistryImages
    /// As the user wrote it.
    let repo: String
    let stages: IndexedStages

    /// A stage of the index has no tag any more.
    struct StageGone: Error, CustomStringConvertible {
        let repo: String
        let stage: StageID

        var description: String { "the stage \(repo):\(stage) was deleted during the build" }
    }

    private var tag: String { stages.id.description }

    /// Nil when the tag is missing, or lists other manifests than those of the stages. One request if weft wrote it.
    func find() async throws -> StageFacts? { try await find(try await expected()) }

    /// The same for an index of the manifests that the stages have in `source`.
    func find(manifestsOf source: RegistryImages) async throws -> StageFacts? {
        try await find(try await expected(in: source))
    }

    /// Writes the index unless the tag has it. Throws `StageGone`.
    ///
    /// - Parameter original: the same index in another repo.
    func write(copying original: (repository: RepositoryName, digest: BlobDigest)? = nil) async throws -> IndexOutcome {
        // Not every registry checks the entries of an index, and what this host has cached of a stage may be out of date.
        for entry in stages.entries {
            guard let held = try await images.client.digest(at: entry.stage.description, of: images.repository) else {
                throw StageGone(repo: repo, stage: entry.stage)
            }
            if try await images.summary(entry.stage).manifestDigest != held { try images.forget(entry.stage) }
        }
        let index = try await expected()
        if let facts = try await find(index) { return IndexOutcome(facts: facts, isWritten: false) }
        do {
            if let original, try await copy(original.digest, from: original.repository, as: index) {
                return IndexOutcome(facts: facts(original.digest), isWritten: true)
            }
            let digest = try await images.client.putIndex(index, at: .tag(tag), of: images.repository)
            return IndexOutcome(facts: facts(digest), isWritten: true)
        } catch let error as RegistryError where error.existingManifest != nil {
            if let facts = try await find(index) { return IndexOutcome(facts: facts, isWritten: false) }
            throw PublishingError(
                "\(repo):\(tag) does not list the images of its platforms, and the registry does not allow overwriting "
                    + "it: delete the tag, or build with --no-cache to get a new one")
        }
    }

    /// Keeps the bytes of an index that werf wrote, since signatures name their digest. False when `index` is to be written.
    private func copy(_ digest: BlobDigest, from source: RepositoryName, as index: ManifestIndex) async throws -> Bool {
        guard digest != index.encoded().digest else { return false }
        do {
            let fetched = try await images.client.manifest(.digest(digest), of: source)
            guard case .index(let other) = try fetched.decoded(), other.listsSameImages(as: index) else { return false }
            let document = EncodedDocument(bytes: fetched.bytes, mediaType: other.mediaType)
            try await images.client.putManifest(document, at: .tag(tag), of: images.repository)
            return true
        } catch let error as RegistryError where error.isNotFound || error.isBroken || error.isForMediaType {
            return false
        }
    }

    private func expected(in source: RegistryImages? = nil) async throws -> ManifestIndex {
        var manifests: [Descriptor] = []
        var annotations: [[String: String]] = []
        for entry in stages.entries {
            let image = try await (source ?? images).stored(entry.stage)
            manifests.append(try (source ?? images).document(of: image).descriptor)
            annotations.append(SpecAnnotations.of(image.manifest, image.config))
        }
        let bare = stages.index(of: manifests)
        return ManifestIndex(
            mediaType: bare.mediaType, manifests: bare.manifests, annotations: SpecAnnotations.shared(by: annotations))
    }

    private func find(_ index: ManifestIndex) async throws -> StageFacts? {
        guard let held = try await images.client.digest(at: tag, of: images.repository) else { return nil }
        if held == index.encoded().digest || held == index.inOCIForm.encoded().digest { return facts(held) }
        let other = try await images.client.index(at: .digest(held), of: images.repository)
        return other?.listsSameImages(as: index) == true ? facts(held) : nil
    }

    private func facts(_ digest: BlobDigest) -> StageFacts {
        StageFacts(index: stages.id, repo: repo, digest: digest, isRemote: true)
    }
}

extension RegistryRepo {
    package func index(_ request: IndexRequest) async throws -> IndexOutcome? {
        let index = RegistryIndex(images: registry.images, repo: place.name, stages: request.stages)
        let id = request.stages.id
        if request.isCheck { return try await index.find().map { IndexOutcome(facts: $0, isWritten: false) } }
        if await otherTags().contains(id.description), let facts = try await index.find() {
            return IndexOutcome(facts: facts, isWritten: false)
        }
        do {
            return try await agreement.locks.holding(project: place.project, digest: id.digest) { _ in
                try await index.write()
            }
        } catch let gone as RegistryIndex.StageGone {
            fetcher.broken.note(gone.stage, reason: "its tag holds no manifest")
            throw gone
        }
    }
}

extension IndexedStages {
    /// - Parameter record: of an image with several platforms.
    init(_ record: ImageRecord) throws {
        self.init(try record.platforms.map { Entry(platform: try Platform($0.platform), stage: $0.facts.id) })
    }
}
