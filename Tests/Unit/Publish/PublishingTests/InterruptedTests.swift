// A publication whose builder died before its tag stood: whoever meets it finishes it, or gives it up in time.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Testing

@testable import Publishing

@Suite struct `A publication that was cut short` {
    /// What became of it, and whether the next builder of its digest goes on with it.
    private static func end(partsTime: Duration) throws -> (state: Publication.State?, isUsed: Bool) {
        try CalmStory.tell { registry in
            let order = CalmStory.order("a")
            let id = StageID(digest: order.digest, timestamp: registry.world.milliseconds)
            let (bytes, digest) = (Array("cut short".utf8), BlobDigest(of: Array("cut short".utf8)))
            let summary = StageSummary(
                manifestDigest: digest, configDigest: digest, createdAt: nil, byteCount: 1, labels: [:], diffIDs: [],
                boot: nil)
            let image = SimulatedRegistry.Image(summary: summary, manifestBytes: bytes)
            registry.push(image)
            let cut = Publication(id: id, nonce: "dead", image: image.recorded)
            let list = try await registry.ledger.publications(of: order.digest)
            _ = try await registry.ledger.append(cut, on: list.version, clock: registry.world.clock)
            let builder = SimulatedBuilder("a", registry, offset: 0, partsTime: partsTime)
            let used = try await builder.publish(order).0.id
            return (registry.ledger.find(id)?.state, used == id)
        }
    }

    @Test func `is finished where its parts come`() throws {
        let (state, isUsed) = try Self.end(partsTime: .seconds(60))
        #expect(state == .tagged && isUsed)
    }

    /// Others wait for its lock.
    @Test func `is given up where they do not`() throws {
        let (state, isUsed) = try Self.end(partsTime: .seconds(86_400))
        #expect(state == .rejected && !isUsed)
    }
}
