// Publishes copied stages in a repo, under their own tags.
import BlobStore
import Digests
import Images
import Locks
import Registry
import Reports
import Solver
import Stages
import Tasks

extension StageCopier {
    package enum Outcome: Equatable, Sendable {
        case copied
        /// The destination has it already.
        case present
        /// The destination has rejected it, or a cleanup is deleting it there.
        case rejected
        case failed(reason: String)
    }

    /// A stage takes the way of one from a secondary repo: through the lock and the ledger. No tag is overwritten, and
    /// a stage that can't be copied does not stop the others.
    ///
    /// - Parameter onDone: is called concurrently, with each stage's tag.
    package func publish(
        _ set: StageSet, in repo: RegistryRepo, onDone: @escaping @Sendable (String, Outcome) -> Void
    ) async throws -> [Outcome] {
        let (names, listing) = try await repo.registry.list()
        let listed = Set(names)
        if set.stages.contains(where: { !listed.contains($0.tag) }) {
            try await repo.agreement.requireLedger(listing)
            repo.noteUnknownBuilders()
        }
        let upload = Upload(copier: self, origin: set.origin, repo: repo, known: listed.union(set.stages.map(\.tag)))
        var outcomes: [Outcome] = []
        for group in [set.stages.filter { $0.index == nil }, set.stages.filter { $0.index != nil }] {
            outcomes += try await mapBounded(group, atOnce: concurrency) { stage in
                let isRejected = listed.contains(stage.tag + TagListing.rejectedSuffix)
                let outcome = isRejected ? .rejected : try await upload.outcome(of: stage)
                onDone(stage.tag, outcome)
                return outcome
            }
        }
        return outcomes
    }

    private struct Upload: Sendable {
        let copier: StageCopier
        let origin: StageSet.Origin
        let repo: RegistryRepo
        /// The tags of both sides. A copy is not a choice among the stages of a digest, so these are no rivals.
        let known: Set<String>
        /// Stages share most of their layers.
        let pushes = SingleFlight<BlobDigest>()

        private var client: RegistryClient { copier.client }
        private var target: RepositoryName { repo.place.repository }

        func outcome(of stage: StageSet.Stage) async throws -> Outcome {
            do {
                if let index = stage.index { return try await publish(index, of: stage) }
                guard let id = StageID(tag: stage.tag), let image = stage.images.first else {
                    return .failed(reason: "it is not a stage")
                }
                return try await publish(image, as: id)
            } catch let error as RegistryError where error.isNotFound || error.isBroken {
                return .failed(reason: "\(error)")
            } catch  where error is ImageError || error is UnusableStage { return .failed(reason: "\(error)") }
        }

        private func publish(_ image: StageSet.Image, as id: StageID) async throws -> Outcome {
            if let held = try await client.imageManifest(at: id.description, of: target) {
                return held.config.digest == image.manifest.config.digest
                    ? .present : .failed(reason: "the destination has another image under this tag")
            }
            try await copier.bring(image.manifest.config, from: origin)
            let store = copier.store
            let pushed = try PushedImage.config(of: image.manifest, in: store)
            let summary = try StoredImage(manifest: image.document.bytes, config: pushed.bytes).summary
            try StoredImage.write([pushed, image.document], to: store)
            try await pushBlobs(of: image)
            func adopt(beside tags: Set<String>) async throws -> Bool {
                let adoption = Adoption(
                    id: id, summary: summary, selection: Selection(), isAncestor: { _ in true }, listed: tags)
                return try await repo.agreement.adopt(adoption, image.document) != nil
            }
            if try await adopt(beside: known) { return .copied }
            // A build may have published the same digest meanwhile.
            if try await adopt(beside: known.union(try await repo.registry.list().names)) { return .copied }
            return .failed(reason: "the destination's ledger has rejected it, or has another image under this tag")
        }

        /// An index tag is named after its stages, so one that exists stays.
        private func publish(_ index: EncodedDocument, of stage: StageSet.Stage) async throws -> Outcome {
            guard let digest = StageDigest(stage.tag) else { return .failed(reason: "it is not a stage") }
            guard try await client.digest(at: stage.tag, of: target) == nil else { return .present }
            for image in stage.images {
                try await pushBlobs(of: image)
                try await client.putManifest(image.document, at: .digest(image.document.digest), of: target)
            }
            return try await repo.agreement.locks.holding(project: repo.place.project, digest: digest) { _ in
                guard try await client.digest(at: stage.tag, of: target) == nil else { return .present }
                try await client.putManifest(index, at: .tag(stage.tag), of: target)
                return .copied
            }
        }

        private func pushBlobs(of image: StageSet.Image) async throws {
            let source: RepositoryName? = if case .registry(let name) = origin { name } else { nil }
            _ = try await mapBounded(image.blobs, atOnce: RegistryRepo.layersAtOnce) { blob in
                let reader = LazyBlob {
                    try await copier.bring(blob, from: origin)
                    return (try OwnedBlob(copier.store.blobs.open(blob.digest)), true)
                }
                _ = try await pushes.run(blob.digest) {
                    try await client.pushBlob(
                        blob.digest, size: blob.size, to: target, mountFrom: source,
                        source: { offset, count in try await reader.file().read(offset, count) })
                }
            }
        }
    }
}
