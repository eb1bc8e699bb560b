// Gets the layers and context files that a node lacks from its peers.

import BlobExchange
import BlobStore
import Digests
import Linux
import Logging
import MeshProtocol
import RPC
import Reports
import Stages

/// `NodeInputs` fetches inputs for clients and for this node's own work. It never passes a peer's query on, so no query
/// goes round in a circle.
struct NodeInputs: Sendable {
    private let store: Store
    private let layers: PeerLayers
    private let contexts: PeerContexts
    private let unpacksLayers: Bool
    private let threads: BlockingThreads
    private let logger: Logger

    init(
        in store: Store, layers: PeerLayers, contexts: PeerContexts, unpacksLayers: Bool, threads: BlockingThreads,
        logger: Logger
    ) {
        self.store = store
        self.layers = layers
        self.contexts = contexts
        self.unpacksLayers = unpacksLayers
        self.threads = threads
        self.logger = logger
    }

    /// Returns the inputs that this node lacks. If a client asks, it first fetches what its peers have.
    func lacking(_ query: NeedsQuery) async -> Lacking {
        let isCoordinator = IncomingCall.current?.peer.role != .node
        // The leases keep what the answer calls present until the request for its step comes.
        try? store.pins.leaseBlobs(query.objects + query.layers.compactMap(\.blob))
        try? store.pins.leaseLayers(query.layers.map(\.diffID))
        var objects = store.blobs.missing(of: query.objects)
        if isCoordinator, !objects.isEmpty {
            objects = await contexts.bring(objects, takers: query.takers, sender: query.sender)
        }
        var layers: [BlobDigest] = []
        // A node's query is not passed on to its peers, so no query goes round in a circle.
        for layer in isCoordinator ? query.layers : [] where await !bring(layer) { layers.append(layer.diffID) }
        return Lacking(objects: objects, layers: layers)
    }

    /// A layer that is named with a blob counts only when that blob is known to hold it.
    func bring(_ layer: ShippedLayer) async -> Bool {
        guard unpacksLayers else { return false }
        if let blob = layer.blob {
            if store.layers.contains(layer.diffID, as: blob) { return true }
            guard let size = store.blobs.size(blob) else { return false }
            await store.evictor?.makeSpace(forUnpacking: size)
            let trouble = await withTaskExecutorPreference(threads) { () -> (any Error)? in
                do {
                    try store.layers.unpack(blob, expecting: layer.diffID)
                    return nil
                } catch { return error }
            }
            guard let trouble else { return true }
            logger.warning("layer rejected", metadata: ["layer": "\(layer.diffID)", "reason": "\(trouble)"])
            return false
        }
        if store.layers.contains(layer.diffID) { return true }
        layers.note(layer.holders, have: layer.diffID)
        do {
            return try await layers.bring(LayerID(diffID: layer.diffID, byteCount: layer.byteCount)) { _ in }
        } catch {
            logger.warning("failed to fetch a layer", metadata: ["layer": "\(layer.diffID)", "reason": "\(error)"])
            return false
        }
    }
}
