// The stores of a node's peers as a source of cached steps for one request. Gossip says whom to ask.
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

final class PeerSteps: StepSource {
    /// Nodes that are asked for one key, all at once.
    private static let askedMax = 8

    private let host: NodeHost
    private let claims: ClaimKeeper
    private let shipped: ShippedOrder
    private let voice: StageLogBroadcaster
    private let holder: ClaimHolder

    /// Nil on a node without peers.
    init?(host: NodeHost, shipped: ShippedOrder, voice: StageLogBroadcaster, holder: ClaimHolder) {
        guard let claims = host.surroundings.claims else { return nil }
        self.host = host
        self.claims = claims
        self.shipped = shipped
        self.voice = voice
        self.holder = holder
    }

    /// The step's home names this node, whose result gossip may not have spread yet.
    func follow(_ node: String) {
        holder.place = node == host.facts.name ? .store : .peer(node)
    }

    func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        var found: [StepCandidate] = []
        for key in keys { found += await candidates(for: key, by: scope) }
        return found
    }

    private func candidates(for key: StageDigest, by scope: StepScope) async -> [StepCandidate] {
        var nodes: [String] = if case .peer(let node) = holder.place { [node] } else { [] }
        for scoped in scope.keys(of: key) {
            nodes += await host.surroundings.availability.holders(of: HeldDigest(step: scoped)).map(\.text)
        }
        var seen: Set = [host.facts.name]
        let asked = Array(nodes.filter { seen.insert($0).inserted }.prefix(Self.askedMax))
        let answers = try? await mapBounded(asked, atOnce: Self.askedMax) { [claims] node in
            await claims.remembered(key, of: scope.partition, at: node)
        }
        return zip(asked, answers ?? []).compactMap { node, record in
            guard let record,
                host.surroundings.verdicts.refusal(of: record, as: key, for: scope.partitions, from: node) == nil
            else { return nil }
            return StepCandidate(record, as: key, at: .peer(node), by: scope)
        }
    }

    func fetch(_ candidate: StepCandidate) async -> Bool {
        guard case .peer(let node) = candidate.place else { return false }
        if let layer = candidate.record.layer, !host.store.layers.contains(layer.diffID) {
            // From now on no other node would have it sooner: the layer alone is on its way.
            voice.begin()
            guard await host.inputs.bring(ShippedLayer(layer, holders: [node])) else { return false }
        }
        voice.add(.detail("\(shipped.order.title) was built on \(node) for another build"))
        return true
    }
}
