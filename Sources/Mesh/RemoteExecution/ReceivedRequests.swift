// Caches the layer lists of a node's recent requests, to which later requests of the same client refer.

import BlobStore
import Images
import MeshProtocol
import Synchronization

final class ReceivedRequests: Sendable {
    /// By client and request.
    private let requests = Mutex(BoundedCache<[String], RequestLayers>(capacity: 256))

    /// Returns the requests of a shard with all their layers, or nil if one refers to an unknown earlier request.
    func complete(_ shard: ShippedRequest, from client: String) -> [ShippedRequest]? {
        var orders: [ShippedRequest] = []
        for order in [shard] + shard.following {
            guard let earlier = order.earlier else {
                orders.append(order)
                continue
            }
            guard let whole = requests.withLock({ $0[[client, earlier.request]] })?.complete(order) else { return nil }
            orders.append(whole)
        }
        let first = RequestLayers(of: orders[0])
        if (SentRequests.layersMin...Manifest.layersMax).contains(first.count) {
            requests.withLock { $0[[client, first.request]] = first }
        }
        return orders
    }

    /// Turns a failure into `unsupplied` if a layer that the request left out is missing. The client did not check that
    /// the node has those layers, so it must check and send the request again.
    static func outcome(_ outcome: StageOutcome, of order: ShippedRequest, in shard: ShippedRequest, _ store: Store)
        -> StageOutcome
    {
        guard shard.earlier != nil, case .failed(let message, isRetryable: true) = outcome,
            !order.layers.allSatisfy({ store.layers.contains($0.diffID) })
        else { return outcome }
        return .unsupplied(message: message)
    }
}
