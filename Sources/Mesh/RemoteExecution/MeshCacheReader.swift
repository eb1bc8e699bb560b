// Lets a client use the remote cache of its nodes.
package import BlobExchange
package import Digests
import Fetching
package import Images
import MeshProtocol
package import NodeState
package import PeerConnections
import RPC
package import Reports
package import Stages
import Synchronization

/// `MeshCacheReader` has nodes look steps up and fetch layers with their own credentials, so the client needs none. It
/// checks the signature of each record.
package final class MeshCacheReader: StepSource, CachedLayers {
    /// `Layer` says where the remote cache has a layer.
    private struct Layer {
        let step: StageDigest
        let blob: Descriptor
        let repository: RepositoryName?
        /// The node that fetched it last.
        var holder: NodePlace?
    }

    private struct State {
        var layers: [BlobDigest: Layer] = [:]
        /// Layers that nodes have too. They are taken from the cache only if no node supplies them.
        var held: Set<BlobDigest> = []
        /// The node that answered last. It is asked first, so that an outage of the cache costs one node's timeout.
        var reader: String?
        /// A layer could not be fetched, so the build plans without the cache's layers. Nodes still read the cache, with the
        /// layer, before they run a step.
        var hasFailed = false
        /// A node has reported that it can't read the cache.
        var isUnreadable = false
    }

    /// The most steps in one request, which must be answered within the timeout of its RPC.
    private static let queryMax = 256
    private static let attemptsMax = 2

    private let nodes: MeshNodes
    private let links: PeerLinks
    private let peers: PeerLayers
    private let partition: String
    private let verdicts: StepVerdicts
    private let state = Mutex(State())

    package init(_ nodes: MeshNodes, links: PeerLinks, peers: PeerLayers, partition: String, verdicts: StepVerdicts) {
        self.nodes = nodes
        self.links = links
        self.peers = peers
        self.partition = partition
        self.verdicts = verdicts
    }

    var isUnreadable: Bool { state.withLock { $0.isUnreadable } }

    /// The cache is also asked for steps that nodes have, because such a node may have been away during a refresh.
    package func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        var hits: [StepCandidate] = []
        for part in keys.parts(of: Self.queryMax) {
            guard !isUnreadable, let (node, answer) = await askAnyNode(for: part) else { break }
            for step in part {
                guard let record = answer.steps[step], verdicts.refusal(of: record, as: step, from: node.name) == nil
                else { continue }
                var hit = StepCandidate(record, as: step, at: .remoteCache, by: scope)
                hit.isAvailable = !state.withLock { $0.hasFailed }
                hits.append(hit)
                guard let blob = answer.blobs.first(where: { $0.diffID == record.layer?.diffID }) else { continue }
                let layer = Layer(
                    step: step, blob: Descriptor(mediaType: .dockerLayerGzip, digest: blob.blob, size: blob.byteCount),
                    repository: try? RepositoryName(answer.repository))
                state.withLock { $0.layers[blob.diffID] = $0.layers[blob.diffID] ?? layer }
            }
        }
        return hits
    }

    func noteHeld(_ layers: [LayerID]) { state.withLock { $0.held.formUnion(layers.map(\.diffID)) } }

    package func knows(_ diffID: BlobDigest) -> Bool {
        state.withLock { $0.layers[diffID] != nil && !$0.held.contains(diffID) }
    }

    package func blob(of diffID: BlobDigest) -> (descriptor: Descriptor, repository: RepositoryName?)? {
        let layer = state.withLock { $0.hasFailed || $0.held.contains(diffID) ? nil : $0.layers[diffID] }
        return layer.map { ($0.blob, $0.repository) }
    }

    /// Has the node at `address` fetch those of the layers that the cache has, and gives the others.
    func restore(_ diffIDs: [BlobDigest], at address: PeerAddress) async -> [BlobDigest] {
        let steps = state.withLock { state in state.hasFailed ? [] : diffIDs.compactMap { state.layers[$0]?.step } }
        guard !steps.isEmpty, let node = nodes.cacheReaders(acceptingWork: true).first(where: { $0.address == address })
        else { return diffIDs }
        let restored = Set(await ask(node, for: steps, restores: true)?.blobs.map(\.diffID) ?? [])
        for diffID in diffIDs where restored.contains(diffID) {
            state.withLock { $0.layers[diffID]?.holder = node }
            peers.note([node.name], have: diffID)
        }
        return diffIDs.filter { !restored.contains($0) }
    }

    package func restoreOnNode(_ diffID: BlobDigest) async {
        guard let layer = state.withLock({ $0.layers[diffID] }) else { return }
        let readers = nodes.cacheReaders(acceptingWork: true)
        // Builds that need the same layer choose the same node.
        let ranked = RendezvousHash(readers.map { ($0.name, 1) }).indices(for: diffID.rawBytes, count: Self.attemptsMax)
            .map { readers[$0] }
        for node in [layer.holder].compactMap(\.self) + ranked where await restore([diffID], at: node.address).isEmpty {
            return
        }
    }

    package func bring(_ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool {
        guard state.withLock({ $0.layers[layer.diffID] != nil }) else { return false }
        await restoreOnNode(layer.diffID)
        if try await peers.bring(layer, report: report) { return true }
        try Task.checkCancellation()
        state.withLock { $0.hasFailed = true }
        return false
    }

    private func askAnyNode(for steps: [StageDigest]) async -> (NodePlace, CachedSteps)? {
        let last = state.withLock { $0.reader }
        let readers = nodes.cacheReaders(acceptingWork: false).shuffled()
        for node in (readers.filter { $0.name == last } + readers.filter { $0.name != last }).prefix(Self.attemptsMax) {
            guard let answer = await ask(node, for: steps, restores: false) else { continue }
            state.withLock { state in
                state.reader = node.name
                state.isUnreadable = state.isUnreadable || answer.hasFailed
            }
            return (node, answer)
        }
        return nil
    }

    private func ask(_ node: NodePlace, for steps: [StageDigest], restores: Bool) async -> CachedSteps? {
        var query = StepQuery(steps: steps, partition: partition)
        query.asksRemoteCache = true
        query.restores = restores
        query.isRepeated = state.withLock { $0.reader == node.name }
        guard let desk = try? await links.node(at: node.address).desk else { return nil }
        return try? await CallTimeout.$current.withValue(restores ? NodeService.layersTime : nil) {
            try await desk.remembered(query)
        }
    }
}
