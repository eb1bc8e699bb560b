// Looks cached steps up in the stores of a node's peers.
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

/// `PeerSteps` is a source of cached steps for one request. It asks the holder of the claim and the nodes that gossip
/// names, and returns only records with a valid signature.
struct PeerSteps: StepSource {
    /// At most this many nodes are asked for one key, all at once.
    private static let askedMax = 8

    let ownName: String
    let surroundings: NodeHost.Surroundings
    let store: Store
    let inputs: NodeInputs
    let claims: ClaimKeeper
    let shipped: ShippedRequest
    let voice: StageLogBroadcaster
    let holder: ClaimHolder

    /// The step's home names this node, whose result gossip may not have spread yet.
    func follow(_ node: String) {
        holder.place = node == ownName ? .store : .peer(node)
    }

    func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        var found: [StepCandidate] = []
        for key in keys { found += await candidates(for: key, by: scope) }
        return found
    }

    private func candidates(for key: StageDigest, by scope: StepScope) async -> [StepCandidate] {
        var nodes: [String] = if case .peer(let node) = holder.place { [node] } else { [] }
        for scoped in scope.keys(of: key) {
            nodes += await surroundings.availability.holders(of: HeldDigest(step: scoped)).map(\.text)
        }
        var seen: Set = [ownName]
        let asked = Array(nodes.filter { seen.insert($0).inserted }.prefix(Self.askedMax))
        let answers = try? await mapBounded(asked, atOnce: Self.askedMax) { [claims] node in
            await claims.remembered(key, of: scope.partition, at: node)
        }
        return zip(asked, answers ?? []).compactMap { node, record in
            guard let record,
                surroundings.verdicts.refusal(of: record, as: key, for: scope.partitions, from: node) == nil
            else { return nil }
            return StepCandidate(record, as: key, at: .peer(node), by: scope)
        }
    }

    func fetch(_ candidate: StepCandidate) async -> Bool {
        guard case .peer(let node) = candidate.place else { return false }
        if let layer = candidate.record.layer, !store.layers.contains(layer.diffID) {
            // The stage counts as begun: only its layer is missing, so no other node would have it sooner.
            voice.begin()
            guard await inputs.bring(ShippedLayer(layer, holders: [node])) else { return false }
        }
        voice.add(.detail("\(shipped.order.title) was built on \(node) for another build"))
        return true
    }
}
