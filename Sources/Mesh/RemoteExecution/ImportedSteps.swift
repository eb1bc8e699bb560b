// Lets a node look cached steps up in its client's `--cache-from`.
import BlobStore
import Digests
import MeshProtocol
import NodeState
import Reports
import Stages

/// `ImportedSteps` asks the client, which reads the cache with its own credentials, and checks the signatures of the
/// records. A node needs it for content, mount and output keys, which are known only when the step is about to run.
struct ImportedSteps: StepSource {
    let store: Store
    let verdicts: StepVerdicts
    let shipped: ShippedRequest
    let voice: StageLogBroadcaster

    func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let records = await voice.askImports(StepQuery(steps: keys, partition: scope.partition))?.steps ?? [:]
        return keys.compactMap { key in
            guard let record = records[key], let partition = record.statement?.partition,
                scope.own.contains(partition), scope.permits(record, of: partition),
                verdicts.acceptsCached(record, as: key, for: partition)
            else { return nil }
            return StepCandidate(record, as: key, at: .client, by: scope)
        }
    }

    func fetch(_ candidate: StepCandidate) async -> Bool {
        guard let layer = candidate.record.layer else { return true }
        try? store.pins.leaseLayers([layer.diffID])
        if store.layers.contains(layer.diffID) { return true }
        voice.begin()
        var query = StepQuery(steps: [candidate.key], partition: shipped.partition)
        query.restores = true
        _ = await voice.askImports(query)
        return store.layers.contains(layer.diffID)
    }
}

extension RemoteWorker {
    /// Answers a node's query on the client, with the best record under each key.
    func answerImports(_ query: StepQuery, _ desk: NodeService, _ report: @escaping @Sendable (BuildEvent) -> Void)
        async throws -> CachedSteps
    {
        let keys = Array(query.steps.prefix(Self.queryMax))
        let found =
            await build.imports?.candidates(for: keys, by: StepScope(CachePartition(name: query.partition))) ?? []
        let records = StepChoice.bestRecords(among: found)
        if query.restores {
            try await provide(records.values.compactMap(\.layer).map { ShippedLayer($0, holders: []) }, desk, report)
        }
        return CachedSteps(steps: records)
    }
}
