// A repo to which others publish who ask no ledger, as werf does: what everybody chooses is the oldest stage, theirs perhaps.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Reports
import Solver
import Testing

@testable import Publishing

@Suite struct `A repo that strangers publish to` {
    @Test(arguments: [true, false]) func `is looked at again after a tag`(isKnown: Bool) throws {
        let (published, origin, isAdopted) = try CalmStory.tell { registry in
            if isKnown { registry.putMarker(SimulatedTags.strangersTag) }
            let builder = SimulatedBuilder("a", registry, ledger: OutrunLedger(registry: registry), offset: 0)
            let (stage, isAdopted) = try await builder.publish(CalmStory.order("a"))
            return (stage.facts.manifestDigest, registry.ledger.find(stage.id)?.origin, isAdopted)
        }
        #expect((published == OutrunLedger.manifest) == isKnown)
        #expect(origin == (isKnown ? .tag : .proposal) && isAdopted == isKnown)
    }
}

/// While it records a stage, a stranger publishes one that is a second older.
private struct OutrunLedger: Ledger {
    private static let bytes = Array("a stranger's".utf8)
    static let manifest = BlobDigest(of: bytes)

    let registry: SimulatedRegistry

    func epoch() async throws -> String? { try await registry.ledger.epoch() }
    func publications(of digest: StageDigest) async throws -> PublicationList {
        try await registry.ledger.publications(of: digest)
    }
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try await registry.ledger.mark(publication, as: state)
    }

    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        if publication.origin == .proposal {
            let summary = StageSummary(
                manifestDigest: Self.manifest, configDigest: Self.manifest, createdAt: nil, byteCount: 1, labels: [:],
                diffIDs: [], boot: nil)
            registry.push(SimulatedRegistry.Image(summary: summary, manifestBytes: Self.bytes))
            let id = publication.id
            registry.put(Self.manifest, at: StageID(digest: id.digest, timestamp: id.timestamp - 1_000))
            // Listings may lag behind.
            try await registry.world.clock.sleep(for: .seconds(10))
        }
        return try await registry.ledger.propose(publication, on: version)
    }
}
