// Finds the result of a step in the cache of this host and in those of its peers.
import Digests
import Stages

struct StepLookup {
    struct Found {
        let key: StageDigest
        /// Nil: this host.
        let node: String?
        let result: StatedStep
    }

    let memory: StepMemory
    let scope: StepScope
    let peers: (any PeerStepCaches)?

    /// The result that was refreshed last, and among equals this host's own. One of a peer is kept here, too.
    func find(_ keys: [StageDigest], where fits: (RememberedStep) -> Bool) async -> Found? {
        let own = memory.remembered(keys, by: scope)
        var all = keys.compactMap { key in own[key].map { Found(key: key, node: nil, result: $0) } }
        for key in keys {
            all += await peers?.results(of: key).map { Found(key: key, node: $0.node, result: $0.result) } ?? []
        }
        // The sort is stable.
        let fitting = all.filter { fits($0.result.step) }
        for found in fitting.sorted(by: { $0.result.step.refreshedAt > $1.result.step.refreshedAt }) {
            guard let node = found.node else { return found }
            guard await peers?.bring(found.result.step.layer, from: node) == true else { continue }
            try? memory.remember(found.result, as: found.key, by: scope)
            return found
        }
        return nil
    }
}
