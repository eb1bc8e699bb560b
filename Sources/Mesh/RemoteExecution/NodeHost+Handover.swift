// Records which results are in use, and takes over those of a stopping node.
import BlobExchange
import BlobStore
import Digests
import Executor
import Linux
package import MeshProtocol
import NodeState
package import RPC
import Stages
import Synchronization
import Tasks

extension NodeHost {
    private static let handoverFetches = 4

    /// Called before the step runs, so that it is known when the node counts it as finished.
    func noteUse(of order: ShippedRequest) {
        let steps = order.order.isRemembered ? [order.order.digest].compactMap(\.self) : []
        noteUse(steps, order.layers.map { LayerID(diffID: $0.diffID, byteCount: $0.byteCount) }, order.home)
    }

    func noteUse(_ steps: [StageDigest], _ layers: [LayerID], _ partition: String) {
        clients.use(ClientTable.Results(steps: steps, layers: layers), of: partition)
    }

    /// Takes over a stopping node's results. Steps keep their producer's signature, and are checked like any result of
    /// a peer.
    @concurrent package func takeOver(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking {
        guard !drainState.isDraining else { throw CallError.refused(peer: facts.name, reason: "it is draining") }
        guard !store.isFull else { throw CallError.refused(peer: facts.name, reason: "its disk is full") }
        guard facts.unpacksLayers else { throw CallError.refused(peer: facts.name, reason: "it is unprivileged") }
        // The request does not say whose results these are, so they are protected while any current client stays
        // connected.
        let calls = clients.calls
        let owner = LeaseOwner(id: "handover \(ContinuousClock.now)") { calls.contains { $0.disconnectedFor == nil } }
        return try await store.pins.withScope(for: owner) { try await fetch(request, from: peer) }
    }

    @concurrent private func fetch(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking {
        try await withTaskExecutorPreference(threads) {
            try? store.pins.leaseLayers(request.layers.map(\.diffID))
            let brought = try await mapBounded(request.layers, atOnce: Self.handoverFetches) {
                await self.inputs.bring($0)
            }
            let steps = keep(request.steps.steps, of: request.partition, from: peer.name)
            let layers = request.layers.map { LayerID(diffID: $0.diffID, byteCount: $0.byteCount) }
            gate.access.grant(layers.map(\.diffID), in: request.partition)
            clients.inherit(ClientTable.Results(steps: steps, layers: layers), of: request.partition)
            return Lacking(objects: [], layers: zip(request.layers, brought).filter { !$1 }.map(\.0.diffID))
        }
    }

    /// Saves the records, and returns the steps that this node has afterwards. It keeps its own record unless that is
    /// outdated.
    private func keep(_ steps: [StageDigest: StepRecord], of partition: String, from peer: String) -> [StageDigest] {
        let scope = surroundings.scope(partition)
        let own = runner.steps.records(Array(steps.keys), by: scope)
        return steps.compactMap { digest, record in
            if let known = own[digest], !StepChoice.outdates(record, known) { return digest }
            guard record.layer.map({ store.layers.contains($0.diffID) }) ?? true,
                surroundings.verdicts.refusal(of: record, as: digest, for: scope.partitions, from: peer) == nil,
                (try? runner.steps.save(record, as: digest, by: scope)) != nil
            else { return nil }
            return digest
        }
    }
}

extension ResultsInUse.Results {
    fileprivate init(steps: [StageDigest], layers: [LayerID]) {
        self.init(steps: Set(steps), layers: Dictionary(layers.map { ($0.diffID, $0.byteCount) }) { $1 })
    }
}
