// Records the layers of a build's recent requests, to which later ones refer (MeshInternals.md#data-transfer).

import MeshProtocol
import NodeState
import Synchronization

final class SentRequests: Sendable {
    /// A request with fewer layers is not worth a reference.
    static let layersMin = 16
    /// The most requests that are kept for each node. That many chains may advance there at once.
    private static let requestsMax = 8

    private let requests = Mutex<[PeerAddress: [RequestLayers]]>([:])

    /// The request that shares the most layers with `order`. The node was given all of them.
    func nearest(to order: ShippedRequest, at node: PeerAddress) -> RequestLayers? {
        guard order.layers.count >= Self.layersMin else { return nil }
        let shares = requests.withLock { $0[node] ?? [] }.map { ($0, $0.shared(with: order).parentCount) }
        return shares.reversed().max { $0.1 < $1.1 }.flatMap { $0.1 >= Self.layersMin ? $0.0 : nil }
    }

    /// Called when the node has built the request's step.
    func note(_ request: RequestLayers, at node: PeerAddress) {
        guard request.count >= Self.layersMin else { return }
        requests.withLock { $0[node] = ($0[node] ?? []).suffix(Self.requestsMax - 1) + [request] }
    }

    /// Called after a failure: the node may have lost a layer, or the request.
    func forget(_ node: PeerAddress) { requests.withLock { $0[node] = nil } }
}
