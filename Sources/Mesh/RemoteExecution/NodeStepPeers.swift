// The step caches of a node's peers, as one request sees them: found by gossip, and checked by their statements.
import BlobStore
import Claims
import Digests
import Executor
import Gossip
import MeshProtocol
import NodeState
import Reports
import Solver
import Stages
import Tasks

struct NodeStepPeers: PeerStepCaches {
    /// Nodes that are asked for one key, all at once.
    private static let askedMax = 8

    let host: NodeHost
    let claims: ClaimKeeper
    let shipped: ShippedOrder
    /// The node that the step's home names: gossip may not have told of its result yet.
    let producer: String?
    let voice: StageVoice

    func results(of key: StageDigest) async -> [(node: String, result: StatedStep)] {
        let scope = host.surroundings.scope(shipped.buildClass)
        var nodes = producer.map { [$0] } ?? []
        for scoped in scope.keys(of: key) {
            nodes += await host.surroundings.availability.holders(of: HeldName(step: scoped)).map(\.text)
        }
        var seen: Set = [host.facts.name]
        let asked = Array(nodes.filter { seen.insert($0).inserted }.prefix(Self.askedMax))
        let answers = try? await mapBounded(asked, atOnce: Self.askedMax) { node in
            await claims.remembered(key, of: shipped.buildClass, at: node)
        }
        return zip(asked, answers ?? []).compactMap { node, result in
            guard let result,
                host.surroundings.verdicts.refusal(of: result, as: key, for: scope.buildClasses, from: node) == nil
            else { return nil }
            return (node, result)
        }
    }

    func bring(_ layer: LayerName?, from node: String) async -> Bool {
        if let layer, !host.store.layers.contains(layer.diffID) {
            // From now on no other node would have it sooner: the layer alone is on its way.
            voice.begin()
            let wanted = ShippedLayer(diffID: layer.diffID, blob: nil, byteCount: layer.byteCount, holders: [node])
            guard await host.bring(wanted) else { return false }
        }
        voice.add(.detail("\(shipped.order.title) was built on \(node) for another build"))
        return true
    }
}
