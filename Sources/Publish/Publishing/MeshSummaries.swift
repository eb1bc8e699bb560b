// Gets stage summaries from a mesh's ledger, for a host whose store lacks them (Publishing.md#reading-stages).
package import Digests
import Images
package import Ledgers
import Registry
package import Reports
package import Solver
import Synchronization
import Tasks

/// These summaries are for planning only. The documents are not stored, so whatever builds on a stage, copies it or
/// records it still reads its tag. Every failure is a cache miss.
package final class MeshSummaries: Sendable {
    /// Answers of one build that are also read from the registry: a repo that was copied in another form has other
    /// manifests under the same tags, and one that was restored may lack blobs.
    private static let checksMax = 4
    /// For one call. Planning must not wait for a ledger without quorum.
    private static let timeout = Duration.seconds(5)

    private let cache: any StageDocumentCache
    private let images: RegistryImages
    private let name: String
    private let isLockNamed: Bool
    private let report: @Sendable (BuildEvent) -> Void
    /// One call at a time; the stages that are asked for meanwhile share the next.
    private let calls = SingleFlight<Int>()
    private let state = Mutex(State())

    private struct State {
        /// By its tags, all that publishes to the repo uses a ledger.
        var isLedgersRepo = false
        var hasFailed = false
        var checksLeft = MeshSummaries.checksMax
        var queued: [StageID] = []
        /// Nil for a stage that the mesh does not know.
        var answers: [StageID: StageSummary?] = [:]
        /// Stages whose configs the voter lacks.
        var unshared: Set<StageID> = []
    }

    /// - Parameters:
    ///   - name: of the repo, as the user wrote it.
    ///   - isLockNamed: the build was told where locks are held.
    package init(
        _ cache: any StageDocumentCache, images: RegistryImages, name: String, isLockNamed: Bool,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.cache = cache
        self.images = images
        self.name = name
        self.isLockNamed = isLockNamed
        self.report = report
    }

    package func note(tags: [String]) {
        let isLedgersRepo = RegistryRepo.hasLedger(tags) && (isLockNamed || !RegistryTags.hasLockClients(tags))
        state.withLock { $0.isLedgersRepo = isLedgersRepo }
    }

    package func note(published id: StageID) { state.withLock { _ = $0.unshared.insert(id) } }

    /// Nil when the registry has to be asked.
    /// - Parameter id: a stage that the build's listing has, and does not reject.
    package func describe(_ id: StageID) async throws -> PublishedStage? {
        guard state.withLock({ $0.isLedgersRepo }) else { return nil }
        var summary = try images.remembered(id)
        if summary?.labels == nil {
            summary = try await ask(for: id)
            if let summary { try images.remember(id, summary) }
        }
        return summary?.published(id, repo: name, isRemote: true, added: nil)
    }

    private func ask(for id: StageID) async throws -> StageSummary? {
        state.withLock { $0.queued.append(id) }
        return try await calls.run(0) {
            while let batch = nextBatch(for: id) { await fetch(batch) }
            return state.withLock { $0.answers[id] ?? nil }
        }
    }

    /// Nil when `id` needs no further call.
    private func nextBatch(for id: StageID) -> [StageID]? {
        state.withLock { state in
            guard !state.hasFailed, state.answers[id] == nil else { return nil }
            let batch = Array(state.queued.prefix(StageDocuments.batchMax))
            state.queued.removeFirst(batch.count)
            return batch
        }
    }

    private func fetch(_ batch: [StageID]) async {
        do {
            let served = try await withTimeout { [cache] in try await cache.documents(of: batch) }
            var summaries: [StageID: StageSummary] = [:]
            for stage in served where !stage.config.isEmpty {
                summaries[stage.id] = try StoredImage(manifest: stage.manifest, config: stage.config).summary
            }
            try await check(batch.compactMap { id in summaries[id].map { (id, $0.manifestDigest) } })
            state.withLock { state in
                for id in batch { state.answers[id] = .some(summaries[id]) }
                state.unshared.formUnion(served.filter(\.config.isEmpty).map(\.id))
            }
        } catch {
            state.withLock { $0.hasFailed = true }
            if !Task.isCancelled { report(.detail("reading stages from \(name), not from the ledger: \(error)")) }
        }
    }

    private func check(_ stages: [(id: StageID, manifest: BlobDigest)]) async throws {
        let sample = state.withLock { state in
            let sample = Array(stages.prefix(state.checksLeft))
            state.checksLeft -= sample.count
            return sample
        }
        _ = try await mapBounded(sample, atOnce: Self.checksMax) { [images] id, manifest in
            guard try await images.summary(id).manifestDigest == manifest else {
                throw PublishingError("the tag \(id) does not have the recorded manifest \(manifest)")
            }
        }
    }

    /// Gives the voter the configs of the stages that this build published, or had to read from the registry.
    package func share() async {
        let stages = state.withLock { $0.hasFailed ? [] : $0.unshared.sorted() }
        do {
            for start in stride(from: 0, to: stages.count, by: StageDocuments.batchMax) {
                let batch = stages[start...].prefix(StageDocuments.batchMax)
                let configs = Dictionary(
                    uniqueKeysWithValues: batch.compactMap { id in
                        images.storedConfig(id, atMost: StageDocuments.configBytesMax).map { (id, $0) }
                    })
                if !configs.isEmpty { try await withTimeout { [cache] in try await cache.keep(configs: configs) } }
            }
        } catch {
            report(.detail("cannot cache the configs of \(name) in the mesh: \(error)"))
        }
    }

    private func withTimeout<Value: Sendable>(_ call: @escaping @Sendable () async throws -> Value) async throws
        -> Value
    {
        try await Deadline.within(
            Self.timeout, otherwise: LedgerError.unavailable("timed out after \(Self.timeout)"), call)
    }
}
