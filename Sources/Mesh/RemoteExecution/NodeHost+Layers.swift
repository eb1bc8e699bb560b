// Answers queries about the layers and files that a node has or lacks.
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

    /// Returns what this node lacks. For a client it first fetches what its peers have.
    @concurrent package func lacking(_ query: NeedsQuery) async -> Lacking {
        let peer = IncomingCall.current?.peer
        return await store.pins.serving {
            await withTaskExecutorPreference(threads) { await gate.lacking(query, for: peer, inputs.lacking) }
        }
    }
}
