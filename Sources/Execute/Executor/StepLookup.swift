// Finds the result of a step in the cache of this host, in those of its peers, and in a remote cache.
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

    /// A result from elsewhere is kept here, too.
    func find(_ keys: [StageDigest], where fits: (RememberedStep) -> Bool) async -> Found? {
        var found = await findOnHosts(keys, where: fits)
        if found == nil, let (key, result) = await memory.remote?.find(keys, by: scope, where: fits) {
            try? memory.remember(result, as: key, by: scope)
            found = Found(key: key, node: nil, result: result)
        }
        if let found { memory.remote?.note(found.result.step, as: keys, by: scope) }
        return found
    }

    /// The result that was refreshed last, and among equals this host's own.
    private func findOnHosts(_ keys: [StageDigest], where fits: (RememberedStep) -> Bool) async -> Found? {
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
