// What a node says to have, and what is thought of its word when its bytes have come, or don't.
import BlobExchange
import Digests
import Gossip
import MeshProtocol
import PeerConnections
import Stages
import TestSupport
import Testing

@Suite(.tags(.io)) struct `The word of a holder` {
    private static let blob = TestBlob(parts: 1)

    @Test func `counts when the bytes have come`() async throws {
        let nodes = try TestNodes()
        _ = try await nodes.add("maker", [Self.blob])
        let fetcher = try await nodes.add("a")
        try await nodes.running {
            let isFound = try await fetcher.fetch(Self.blob)
            #expect(isFound)
        }
        let held = HeldDigest(blob: Self.blob.digest)
        #expect(fetcher.beliefs.findings == [.init(name: held, node: "maker", wasThere: true)])
    }

    @Test func `is a lie when there are none, whatever it says when it is asked`() async throws {
        let nodes = try TestNodes()
        let liar = try await nodes.add("liar")
        let fetcher = try await nodes.add("a", holders: ["liar"])
        let claims = ScriptedNode(has: { query in
            query.diffIDs.map { LayerBlob(diffID: $0, blob: Self.blob.digest, byteCount: Self.blob.size) }
        })
        let desk = NodeService.open(claims, on: liar.links.system)
        let layer = LayerID(diffID: BlobDigest(of: [1]), byteCount: Self.blob.size)
        try await nodes.running {
            let isFound = try await fetcher.layers.bring(layer) { _ in }
            #expect(!isFound)
        }
        withExtendedLifetime(desk) {}
        let held = HeldDigest(layer: layer.diffID)
        #expect(fetcher.beliefs.findings == [.init(name: held, node: "liar", wasThere: false)])
    }
}
