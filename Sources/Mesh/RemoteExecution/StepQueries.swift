// Answers lookups of cached steps and cache mounts on a node.
import BlobExchange
import BlobStore
import Executor
import MeshProtocol
import RPC
import Stages

/// `StepQueries` looks steps up in the store or the remote cache. A client gets answers only for a partition that its
/// certificate allows.
struct StepQueries {
    let host: NodeHost

    /// A node asks for the builds whose requests it has, in any partition. A client asks in its own.
    func answer(_ query: StepQuery, from peer: PeerIdentity?) async -> CachedSteps {
        guard let peer, peer.role == .client else {
            return await answer(query, by: host.surroundings.scope(query.partition))
        }
        guard let partition = peer.partition(named: query.partition) else { return CachedSteps(steps: [:]) }
        let answer = await answer(query, by: host.surroundings.scope(partition.name).forClient)
        host.gate.access.grant(answer.steps.values.compactMap(\.layer?.diffID), in: partition.name)
        return answer
    }

    private func answer(_ query: StepQuery, by scope: StepScope) async -> CachedSteps {
        if query.asksRemoteCache {
            return await host.surroundings.remoteCache?.answer(query, by: scope, on: host)
                ?? CachedSteps(steps: [:])
        }
        let (steps, caches) = await host.store.pins.serving { [host] in
            await withTaskExecutorPreference(host.threads) {
                (
                    host.runner.steps.records(query.steps, by: scope),
                    host.runner.hostCaches.answer(query.caches, for: scope)
                )
            }
        }
        host.noteUse(Array(steps.keys), [], scope.partition)
        return CachedSteps(steps: steps, caches: caches)
    }
}
