// Files of a context that another node has: found in a large mesh, too.
import BlobStore
import Digests
import MeshProtocol
import NodeState
import PeerConnections
import TestSupport
import Testing

@testable import BlobExchange

@Suite(.tags(.io)) struct `Files of a context` {
    private static let blob = TestBlob(parts: 1)

    /// More nodes are nearer than are asked.
    @Test func `come from the node that was sent them, however far it is`() async throws {
        let nodes = try TestNodes()
        let far = try await nodes.add("far", [Self.blob])
        let node = try await nodes.add("a")
        let script = ScriptedNode(lacks: { [store = far.store] query in
            Lacking(objects: store.blobs.missing(of: query.objects), layers: [])
        })
        let desk = NodeService.open(script, on: far.links.system)
        // Nobody listens there.
        let near = (0..<20).map {
            NodePlace(name: "n\($0)", address: PeerAddress(host: "127.0.0.1", port: ClosedPort.number))
        }
        let places = near + [NodePlace(name: far.name, address: far.address)]
        let contexts = PeerContexts(store: node.store, links: node.links) { places }
        try await nodes.running {
            #expect(await contexts.bring([Self.blob.digest], takers: []) == [Self.blob.digest])
            #expect(await contexts.bring([Self.blob.digest], takers: [far.name]) == [])
        }
        let has = try node.has(Self.blob)
        #expect(has)
        withExtendedLifetime(desk) {}
    }
}
