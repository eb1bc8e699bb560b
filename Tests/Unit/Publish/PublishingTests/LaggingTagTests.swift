// Tags that a registry serves only some time after it took them, and immutable ones that another publisher made first.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Reports
import Solver
import Testing

@testable import Publishing

@Suite struct `A stage tag` {
    /// The second builder comes while the first waits, takes the publication for interrupted, and completes it.
    @Test(arguments: [1, 8, 50]) func `that is readable late is the one tag of both its builders`(seconds: Int) throws {
        let (first, second, tags) = try CalmStory.tell { registry in
            registry.delayReads(by: .seconds(seconds))
            async let first = SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            try await registry.world.clock.sleep(for: .milliseconds(500))
            let second = try await SimulatedBuilder(calm: "b", registry).publish(CalmStory.order("a"))
            let id = try await first.0.id
            try await registry.world.clock.sleep(for: .seconds(5))
            return (id, second.0.id, registry.listed().filter { !$0.hasPrefix(PublishProtocol.ledgerTagPrefix) })
        }
        #expect(first == second && tags == [first.description])
    }

    @Test func `that is listed long before it is readable is not rejected by a build that plans`() throws {
        let (published, planned) = try CalmStory.tell { registry in
            registry.delayReads(by: .seconds(30))
            async let published = SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            try await registry.world.clock.sleep(for: .seconds(5))
            let id = try #require(registry.listed().compactMap { StageID(tag: $0) }.first)
            let planned = try await SimulatedBuilder(calm: "b", registry).describe(id)
            return (try await published.0.id, planned?.id)
        }
        #expect(published == planned)
    }

    @Test func `that is never readable is an error that names the limit`() throws {
        let error = #expect(throws: PublishingError.self) {
            try CalmStory.tell { registry in
                registry.delayReads(by: .seconds(3_600))
                _ = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            }
        }
        #expect(error?.description.contains("does not serve it after 60 s") == true)
    }

    @Test func `that is immutable and has another manifest is a lost race`() throws {
        let rival = BlobDigest(of: [1])
        let (published, states) = try CalmStory.tell { registry in
            let summary = StageSummary(
                manifestDigest: rival, configDigest: rival, createdAt: nil, byteCount: 1, labels: [:], diffIDs: [],
                boot: nil)
            registry.push(SimulatedRegistry.Image(summary: summary, manifestBytes: [1]))
            registry.giveNextTag(to: rival)
            let (published, _) = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            let records = try await registry.ledger.publications(of: published.id.digest).publications
            return (published.facts.manifestDigest, records.map(\.state))
        }
        #expect(published != rival && states == [.rejected, .tagged])
    }
}
