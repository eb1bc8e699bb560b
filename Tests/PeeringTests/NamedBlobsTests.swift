// In which blob other nodes have a layer: asked by who publishes it, before anything is fetched.
import BlobExchange
import Digests
import Images
import MeshProtocol
import PeerConnections
import TestSupport
import Testing

@Suite(.tags(.io)) struct `The blob of a layer` {
    @Test func `is named by who has it for this build, and not sent`() async throws {
        let (layer, blob) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
        let script = ScriptedNode(has: { query in
            query.diffIDs.contains(layer) ? [LayerBlob(diffID: layer, blob: blob, byteCount: 9)] : []
        })
        let nodes = try TestNodes()
        let maker = try await nodes.add("maker")
        let node = try await nodes.add("a")
        let desk = NodeDesk.open(script, on: maker.links.system)
        try await nodes.running {
            let rumoured = try await node.layers.blob(of: layer)
            #expect(rumoured == nil, "who has it by gossip alone is believed")
            for name in [layer, blob] { node.layers.note(["maker"], have: name) }
            let found = try await node.layers.blob(of: layer)
            #expect(found == Descriptor(mediaType: .dockerLayerGzip, digest: blob, size: 9))
            let other = try await node.layers.blob(of: blob)
            #expect(other == nil)
            node.distrust.note(.wrongBytes, of: "maker", "a test says so")
            let doubted = try await node.layers.blob(of: layer)
            #expect(doubted == nil, "who gave wrong bytes is believed")
        }
        #expect(maker.uplink.sentBytes == 0)
        withExtendedLifetime(desk) {}
    }
}
