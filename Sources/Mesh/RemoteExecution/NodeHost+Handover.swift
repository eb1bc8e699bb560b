// A stopping node copies the results of running builds to one peer, and tells its clients which.
import BlobStore
import Digests
import Executor
import Linux
import Logging
package import MeshProtocol
package import NodeState
package import RPC
import Solver
import Stages
import Synchronization
import Tasks

extension NodeHost {
    /// Steps or layers in one request.
    private static let handoverBatch = 1_000
    private static let handoverFetches = 4
    private static let announcementTimeMax = Duration.seconds(5)
    private static let announcementInterval = Duration.milliseconds(50)

    /// Called before the step runs, so that it is known when the node counts it as finished.
    func noteUse(of order: ShippedOrder) {
        let steps = order.order.isRemembered ? [order.order.digest].compactMap(\.self) : []
        noteUse(steps, order.layers.map { LayerName(diffID: $0.diffID, byteCount: $0.byteCount) }, order.buildClass)
    }

    func noteUse(_ steps: [StageDigest], _ layers: [LayerName], _ buildClass: String) {
        clients.use(ClientTable.Results(steps: steps, layers: layers), of: buildClass)
    }

    // MARK: The stopping node

    /// The first of `peers` that took everything; nil when nothing is in use, or none did. A peer fetches only what it
    /// lacks, so a second call is cheap.
    package func handOver(
        to peers: [NodePlace], over links: some NodeLinks, until deadline: ContinuousClock.Instant, isFinal: Bool
    ) async -> NodePlace? {
        let requests = await withTaskExecutorPreference(threads) { await handoverRequests() }
        guard !requests.isEmpty else { return nil }
        for peer in peers where ContinuousClock.now < deadline {
            do {
                let desk = try await links.node(at: peer.address).desk
                for request in requests {
                    let left = max(ContinuousClock.now.duration(to: deadline), .milliseconds(1))
                    let lacking = try await CallTimeout.$current.withValue(left) { try await desk.takeOver(request) }
                    guard lacking.layers.isEmpty else { throw NodeTrouble("it could not fetch \(lacking.layers[0])") }
                }
                return peer
            } catch { logger.info("handover failed", metadata: ["peer": "\(peer.name)", "reason": "\(error)"]) }
        }
        if isFinal { logger.warning("no peer took over the results of running builds: they may be built again") }
        return nil
    }

    /// Returns when every connected client has read the name.
    package func announce(successor: String) async {
        logger.notice("results of running builds were handed over", metadata: ["peer": "\(successor)"])
        clients.announce(successor: successor)
        let deadline = ContinuousClock.now.advanced(by: Self.announcementTimeMax)
        while !clients.areAllInformed, ContinuousClock.now < deadline {
            guard (try? await Task.sleep(for: Self.announcementInterval)) != nil else { return }
        }
    }

    /// Layers come first: a peer keeps a step only with its layer.
    @concurrent private func handoverRequests() async -> [HandoverRequest] {
        clients.resultsInUse.sorted { $0.key < $1.key }.flatMap { buildClass, results in
            let steps = runner.memory.remembered(Array(results.steps), by: surroundings.scope(buildClass))
            var sizes = results.layers
            for layer in steps.values.compactMap(\.step.layer) { sizes[layer.diffID] = layer.byteCount }
            let layers = sizes.filter { store.layers.contains($0.key) }.map {
                ShippedLayer(diffID: $0.key, blob: nil, byteCount: $0.value, holders: [facts.name])
            }
            let withLayers = layers.parts(of: Self.handoverBatch).map {
                HandoverRequest(buildClass: buildClass, steps: RememberedSteps(steps: [:]), layers: $0)
            }
            return withLayers
                + Array(steps).parts(of: Self.handoverBatch).map { part in
                    let steps = RememberedSteps(steps: Dictionary(part.map { ($0.key, $0.value) }) { $1 })
                    return HandoverRequest(buildClass: buildClass, steps: steps, layers: [])
                }
        }
    }

    // MARK: The successor

    /// Steps keep their builder's signature, and are checked like any result of a peer.
    @concurrent package func takeOver(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking {
        guard !isDraining.withLock({ $0 }) else { throw CallError.refused(peer: facts.name, reason: "it is draining") }
        guard !store.isFull else { throw CallError.refused(peer: facts.name, reason: "its disk is full") }
        guard facts.unpacksLayers else { throw CallError.refused(peer: facts.name, reason: "it is unprivileged") }
        // The request does not say whose results these are.
        let calls = clients.calls
        let owner = LeaseOwner(id: "handover \(ContinuousClock.now)") { calls.contains { $0.disconnectedFor == nil } }
        return try await store.pins.withScope(for: owner) { try await fetch(request, from: peer) }
    }

    @concurrent private func fetch(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking {
        try await withTaskExecutorPreference(threads) {
            try? store.pins.leaseLayers(request.layers.map(\.diffID))
            let brought = try await mapBounded(request.layers, atOnce: Self.handoverFetches) { await self.bring($0) }
            let steps = keep(request.steps.steps, of: request.buildClass, from: peer.name)
            let layers = request.layers.map { LayerName(diffID: $0.diffID, byteCount: $0.byteCount) }
            clients.inherit(ClientTable.Results(steps: steps, layers: layers), of: request.buildClass)
            return Lacking(objects: [], layers: zip(request.layers, brought).filter { !$1 }.map(\.0.diffID))
        }
    }

    /// Gives the steps that this node has afterwards. As in a lookup, the result that was refreshed last counts.
    private func keep(_ steps: [StageDigest: StatedStep], of buildClass: String, from peer: String) -> [StageDigest] {
        let scope = surroundings.scope(buildClass)
        let own = runner.memory.remembered(Array(steps.keys), by: scope)
        return steps.compactMap { digest, stated in
            if let known = own[digest], known.step.refreshedAt >= stated.step.refreshedAt { return digest }
            guard stated.step.layer.map({ store.layers.contains($0.diffID) }) ?? true,
                surroundings.verdicts.refusal(of: stated, as: digest, for: scope.buildClasses, from: peer) == nil,
                (try? runner.memory.remember(stated, as: digest, by: scope)) != nil
            else { return nil }
            return digest
        }
    }
}

extension ResultsInUse.Results {
    fileprivate init(steps: [StageDigest], layers: [LayerName]) {
        self.init(steps: Set(steps), layers: Dictionary(layers.map { ($0.diffID, $0.byteCount) }) { $1 })
    }
}
