// A node's layers and files for who asks: what it has, what it lacks, and how it gets that.
import BlobExchange
import BlobStore
import Digests
import Logging
package import MeshProtocol
import RPC
import Reports
import Stages

extension NodeHost {
    @concurrent package func layerBlobs(_ query: LayerQuery) async -> LayerBlobs {
        await store.pins.serving {
            await withTaskExecutorPreference(threads) {
                await LayerOffers(store: store, logger: logger).blobs(for: query)
            }
        }
    }

    /// What neither this node nor, where a coordinator asks, any of its peers has.
    @concurrent package func lacking(_ query: NeedsQuery) async -> Lacking {
        await store.pins.serving { await withTaskExecutorPreference(threads) { await lookedFor(query) } }
    }

    private func lookedFor(_ query: NeedsQuery) async -> Lacking {
        let isCoordinator = IncomingCall.current?.peer.role != .node
        // What is said to be here stays for a while.
        try? store.pins.leaseBlobs(query.objects + query.layers.compactMap(\.blob))
        try? store.pins.leaseLayers(query.layers.map(\.diffID))
        var objects = store.blobs.missing(of: query.objects)
        if isCoordinator, !objects.isEmpty {
            objects = await contexts.bring(objects, takers: query.takers, sender: query.sender)
        }
        var layers: [BlobDigest] = []
        // Peers are asked for layers one by one, and by coordinators only: nobody asks for another who asks.
        for layer in isCoordinator ? query.layers : [] where await !bring(layer) { layers.append(layer.diffID) }
        return Lacking(objects: objects, layers: layers)
    }

    /// A layer that is named with a blob counts only when that blob is known to hold it.
    func bring(_ layer: ShippedLayer) async -> Bool {
        guard facts.unpacksLayers else { return false }
        if let blob = layer.blob {
            if store.layers.contains(layer.diffID, as: blob) { return true }
            guard let size = store.blobs.size(blob) else { return false }
            await store.evictor?.makeSpace(forUnpacking: size)
            let (store, threads) = (store, threads)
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
            return try await layers.bring(LayerName(diffID: layer.diffID, byteCount: layer.byteCount)) { _ in }
        } catch {
            logger.warning("failed to fetch a layer", metadata: ["layer": "\(layer.diffID)", "reason": "\(error)"])
            return false
        }
    }
}
