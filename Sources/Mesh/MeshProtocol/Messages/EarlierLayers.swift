// How a request names the layers that an earlier request to the same node had, so that a long chain is not sent for each step.
import Images
package import RPC
import Stages

package struct EarlierLayers: Hashable, Sendable {
    /// The watcher of the earlier request.
    package let request: String
    /// The numbers of its first entries that are left out of `ExecRequest.parent` and of `ShippedRequest.layers`.
    package let parentCount: Int
    package let shippedCount: Int
}

/// The two lists of layers of one request.
package struct RequestLayers: Sendable {
    package let request: String
    private let parent: [LayerID]
    private let shipped: [ShippedLayer]

    package init(of order: ShippedRequest) {
        request = order.watcher
        parent = order.order.parent.layers
        shipped = order.layers
    }

    package var count: Int { max(parent.count, shipped.count) }

    package func shared(with order: ShippedRequest) -> EarlierLayers {
        EarlierLayers(
            request: request, parentCount: zip(parent, order.order.parent.layers).prefix { $0 == $1 }.count,
            shippedCount: zip(shipped, order.layers).prefix { $0 == $1 }.count)
    }

    package func shorten(_ order: ShippedRequest) -> ShippedRequest {
        let shared = shared(with: order)
        var short = order.replacing(
            parent: Array(order.order.parent.layers[shared.parentCount...]),
            shipped: Array(order.layers[shared.shippedCount...]))
        short.earlier = shared
        return short
    }

    /// Nil if the order names more layers than this request had, or than an image can have.
    package func complete(_ order: ShippedRequest) -> ShippedRequest? {
        guard let earlier = order.earlier, earlier.parentCount <= parent.count, earlier.shippedCount <= shipped.count,
            earlier.parentCount + order.order.parent.layers.count <= Manifest.layersMax
        else { return nil }
        return order.replacing(
            parent: parent[..<earlier.parentCount] + order.order.parent.layers,
            shipped: shipped[..<earlier.shippedCount] + order.layers)
    }
}

extension ShippedRequest {
    fileprivate func replacing(parent: [LayerID], shipped: [ShippedLayer]) -> ShippedRequest {
        var order = order
        order.parent = StageContent(root: order.parent.root, layers: parent, changes: order.parent.changes)
        var replaced = replacing(order)
        replaced.layers = shipped
        return replaced
    }
}

extension EarlierLayers: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, request)
        fields.count(2, parentCount)
        fields.count(3, shippedCount)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        request = try fields.buildName(1, "request")
        parentCount = try fields.count(2, "parentCount")
        shippedCount = try fields.count(3, "shippedCount")
        guard parentCount >= 0, shippedCount >= 0 else { throw MessageError("parentCount", .outOfRange) }
    }
}
