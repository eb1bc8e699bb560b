// In which blob other nodes have a layer: asked by who publishes it, before anything is fetched.
import BlobStore
import Digests
import Fetching
import Images
import Layers
import MeshProtocol
import PeerConnections
import TestSupport
import Testing

@testable import BlobExchange

@Suite(.tags(.io)) struct `The blob of a layer` {
    @Test func `is named by who has it for this build, and not sent`() async throws {
        let (layer, blob) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
        let script = ScriptedNode(has: { query in
            query.diffIDs.contains(layer)
                ? [LayerBlob(diffID: layer, blob: blob, byteCount: 9, compression: "gzip:1")] : []
        })
        let nodes = try TestNodes()
        let maker = try await nodes.add("maker")
        let node = try await nodes.add("a")
        let desk = NodeService.open(script, on: maker.links.system)
        let uploads = MeshUploads(node.layers, buildClass: "default", tokenRegistries: [])
        @Sendable func named(_ diffID: BlobDigest, as wanted: Descriptor? = nil) async throws -> Descriptor? {
            guard let holder = node.layers.workers(with: [diffID]).first else { return nil }
            return try await uploads.blob(of: diffID, as: wanted, at: holder)
        }
        try await nodes.running {
            let rumoured = try await named(layer)
            #expect(rumoured == nil, "who has it by gossip alone is believed")
            for name in [layer, blob] { node.layers.note(["maker"], have: name) }
            let found = try await named(layer)
            #expect(found == Descriptor(mediaType: .dockerLayerGzip, digest: blob, size: 9))
            let other = try await named(blob)
            #expect(other == nil)
            let unlike = try await named(layer, as: Descriptor(mediaType: .dockerLayerGzip, digest: layer, size: 9))
            #expect(unlike == nil, "another blob is taken for the one that a manifest names")
            node.distrust.note(.wrongBytes, of: "maker", "a test says so")
            let doubted = try await named(layer)
            #expect(doubted == nil, "who gave wrong bytes is believed")
        }
        #expect(maker.uplink.sentBytes == 0)
        withExtendedLifetime(desk) {}
    }
}
