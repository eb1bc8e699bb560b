// A node's answers about the layers and files that it has or lacks.
import BlobExchange
import BlobStore
import Logging
package import MeshProtocol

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
        await store.pins.serving { await withTaskExecutorPreference(threads) { await inputs.lacking(query) } }
    }
}
