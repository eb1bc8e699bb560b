// A node's answers about the layers and files that it has or lacks.
import BlobExchange
import BlobStore
import Logging
package import MeshProtocol
import RPC

extension NodeHost {
    @concurrent package func layerBlobs(_ query: LayerQuery) async -> LayerBlobs {
        let offers = LayerOffers(store: store, logger: logger)
        let reader = gate.access.reader(for: IncomingCall.current?.peer)
        return await store.pins.serving {
            await withTaskExecutorPreference(threads) {
                if let reader {
                    await gate.blobs(query, for: reader, offers.blobs)
                } else {
                    await offers.blobs(for: query)
                }
            }
        }
    }

    /// What neither this node nor, where a coordinator asks, any of its peers has.
    @concurrent package func lacking(_ query: NeedsQuery) async -> Lacking {
        let peer = IncomingCall.current?.peer
        return await store.pins.serving {
            await withTaskExecutorPreference(threads) {
                if peer?.role == .node, !query.accessLists.isEmpty { return gate.access.answer(query) }
                guard let reader = gate.access.reader(for: peer) else { return await inputs.lacking(query) }
                return await gate.lacking(query, for: reader, inputs.lacking)
            }
        }
    }
}
