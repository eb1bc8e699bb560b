// The layers of the recent requests that a node got, to which later ones of the same client refer.

import BlobStore
import Images
import MeshProtocol
import Synchronization

final class ReceivedRequests: Sendable {
    /// By client and request.
    private let requests = Mutex(BoundedCache<[String], RequestLayers>(capacity: 256))

    /// The orders of a shard with all their layers. Nil if one refers to a request that is not known.
    func complete(_ shard: ShippedOrder, from client: String) -> [ShippedOrder]? {
        var orders: [ShippedOrder] = []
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

    /// The client did not ask whether the node has the layers that it left out. If one is missing, it must ask and send again.
    static func outcome(_ outcome: StageOutcome, of order: ShippedOrder, in shard: ShippedOrder, _ store: Store)
        -> StageOutcome
    {
        guard shard.earlier != nil, case .failed(let message, isRetryable: true) = outcome,
            !order.layers.allSatisfy({ store.layers.contains($0.diffID) })
        else { return outcome }
        return .unsupplied(message: message)
    }
}
