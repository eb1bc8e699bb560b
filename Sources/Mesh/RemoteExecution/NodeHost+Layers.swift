// A node's answers about the layers and files that it has or lacks.
import BlobExchange
import BlobStore
import Logging
package import MeshProtocol
import RPC

extension NodeHost {
    @concurrent package func layerBlobs(_ query: LayerQuery) async -> LayerBlobs {
        let offers = LayerOffers(store: store, logger: logger)
        let peer = IncomingCall.current?.peer
        return await store.pins.serving {
            await withTaskExecutorPreference(threads) { await gate.blobs(query, for: peer, offers.blobs) }
        }
    }

    /// What neither this node nor, where a coordinator asks, any of its peers has.
    @concurrent package func lacking(_ query: NeedsQuery) async -> Lacking {
        let peer = IncomingCall.current?.peer
        return await store.pins.serving {
            await withTaskExecutorPreference(threads) { await gate.lacking(query, for: peer, inputs.lacking) }
        }
    }
}
