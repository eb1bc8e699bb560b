// A client's `--cache-from` as a source of cached steps on a node. The client reads it, with its own credentials.
import BlobStore
import Digests
import MeshProtocol
import NodeState
import Reports
import Stages

/// A node needs it for content, mount and output keys, which are known only when the step is about to run.
struct ImportedSteps: StepSource {
    let host: NodeHost
    let shipped: ShippedOrder
    let voice: StageLogBroadcaster

    func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let records = await voice.askImports(StepQuery(steps: keys, partition: scope.partition))?.steps ?? [:]
        return keys.compactMap { key in
            guard let record = records[key],
                host.surroundings.verdicts.acceptsCached(record, as: key, for: scope.partition)
            else { return nil }
            return StepCandidate(record, as: key, at: .client, by: scope)
        }
    }

    func fetch(_ candidate: StepCandidate) async -> Bool {
        guard let layer = candidate.record.layer else { return true }
        try? host.store.pins.leaseLayers([layer.diffID])
        if host.store.layers.contains(layer.diffID) { return true }
        voice.begin()
        var query = StepQuery(steps: [candidate.key], partition: shipped.partition)
        query.restores = true
        _ = await voice.askImports(query)
        return host.store.layers.contains(layer.diffID)
    }
}

extension RemoteWorker {
    /// The client's side: the best record under each key.
    func answerImports(_ query: StepQuery, _ desk: NodeDesk, _ report: @escaping @Sendable (BuildEvent) -> Void)
        async throws -> RememberedSteps
    {
        let keys = Array(query.steps.prefix(Self.queryMax))
        let found = await build.imports?.candidates(for: keys, by: StepScope(partition: build.partition)) ?? []
        let records = StepChoice.bestRecords(among: found)
        if query.restores {
            try await provide(records.values.compactMap(\.layer).map { ShippedLayer($0, holders: []) }, desk, report)
        }
        return RememberedSteps(steps: records)
    }
}
