// A request that refers to an earlier one's layers is the same request once the node has completed it.
import Digests
import MeshProtocol
import RPC
import Stages
import Testing

@Suite struct `A shortened request` {
    private func request(_ numbers: [UInt8], movedFrom: Int = .max) -> ShippedRequest {
        var order = GoldenMessages.order.order
        let layers = numbers.map { LayerID(diffID: BlobDigest(of: [$0]), byteCount: 9) }
        order.parent = StageContent(root: .scratch, layers: layers)
        let shipped = layers.enumerated().map {
            ShippedLayer(diffID: $1.diffID, blob: nil, byteCount: 9, holders: [$0 < movedFrom ? "a" : "b"])
        }
        return ShippedRequest(
            build: "b", order: order, contexts: [], layers: shipped, secrets: [], watcher: "w", partition: "ci")
    }

    @Test func `is completed to what it was`() throws {
        let earlier = RequestLayers(of: request([1, 2, 3]))
        for whole in [
            request([1, 2, 3, 4]), request([1, 2]), request([1, 5, 3]), request([]), request([1, 2, 3], movedFrom: 1),
        ] {
            let sent = try ShippedRequest(encoded: earlier.shorten(whole).encoded)
            #expect(earlier.complete(sent)?.encoded == whole.encoded)
        }
        #expect(earlier.shorten(request([1, 2, 3, 4])).order.parent.layers.count == 1)
    }

    @Test func `is not completed from a request with fewer layers`() {
        let short = RequestLayers(of: request([1, 2, 3])).shorten(request([1, 2, 3, 4]))
        #expect(RequestLayers(of: request([1, 2])).complete(short) == nil)
    }
}
