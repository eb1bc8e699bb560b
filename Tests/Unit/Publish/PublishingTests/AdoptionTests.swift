// A stage of a secondary repo comes into the repo while others publish there.
import Digests
import Images
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Stages
import Testing

@testable import Publishing

@Suite struct `A stage of a secondary repo` {
    /// Everybody would choose it instead, since it is older.
    @Test func `takes no place of what was published since it was offered`() throws {
        let (published, adopted, chosen) = try CalmStory.tell { registry in
            let (own, order) = (Set(registry.listed()), CalmStory.order("a"))
            let older = StageID(digest: order.digest, timestamp: registry.world.milliseconds - 1)
            let published = try await SimulatedBuilder(calm: "a", registry).publish(order).0.id
            let adopted = try await SimulatedBuilder(calm: "b", registry).adopt(older, beside: own)
            let chosen = try await SimulatedBuilder(calm: "c", registry).publish(order).0.id
            return (published, adopted, chosen)
        }
        #expect(adopted == nil)
        #expect(chosen == published)
    }

    @Test func `comes beside an older one that the repo had`() throws {
        let (younger, adopted) = try CalmStory.tell { registry in
            let published = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a")).0.id
            // Listings may lag behind.
            try await registry.world.clock.sleep(for: .seconds(10))
            let own = Set(registry.listed())
            let younger = StageID(digest: published.digest, timestamp: published.timestamp + 1)
            return (younger, try await SimulatedBuilder(calm: "b", registry).adopt(younger, beside: own))
        }
        #expect(adopted == younger)
    }

    @Test(arguments: [1, 2]) func `gives way only to its own variant`(published: Int) throws {
        let adopted = try CalmStory.tell { registry in
            let (own, order) = (Set(registry.listed()), Variant(number: 1).order("a"))
            let older = StageID(digest: order.digest, timestamp: registry.world.milliseconds - 1)
            _ = try await SimulatedBuilder(calm: "a", registry).publish(Variant(number: published).order("a"))
            return try await SimulatedBuilder(calm: "b", registry).adopt(older, beside: own, for: order)
        }
        #expect((adopted == nil) == (published == 1))
    }

    @Test func `is not taken for another variant that has its tag here`() throws {
        let adopted = try CalmStory.tell { registry in
            let own = Set(registry.listed())
            let taken = try await SimulatedBuilder(calm: "a", registry).publish(Variant(number: 2).order("a")).0.id
            return try await SimulatedBuilder(calm: "b", registry)
                .adopt(taken, beside: own, for: Variant(number: 1).order("a"))
        }
        #expect(adopted == nil)
    }

    /// Whether or not the ledger has heard that it was gone.
    @Test(arguments: [true, false]) func `comes again when it was cleaned away`(isSwept: Bool) throws {
        let (id, adopted, state) = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let own = Set(registry.listed())
            let id = StageID(digest: CalmStory.order("a").digest, timestamp: registry.world.milliseconds)
            let first = try await builder.adopt(id, beside: own)
            registry.remove(id)
            if isSwept {
                _ = try await builder.agreement.sweep(registry.ledger, TagListing(["weft-ledger-first"]), after: nil)
            }
            let second = try await builder.adopt(id, beside: own)
            return (id, [first, second], registry.ledger.find(id)?.state)
        }
        #expect(adopted == [id, id])
        #expect(state == .tagged)
    }
}

extension SimulatedBuilder {
    /// Of another repo, which offered it when this one had `own`.
    func adopt(_ id: StageID, beside own: Set<String>, for order: PublishRequest = CalmStory.order("a"))
        async throws -> StageID?
    {
        let manifest = EncodedDocument(bytes: Array("adopted \(id)".utf8), mediaType: .dockerManifest)
        let summary = StageSummary(
            manifestDigest: manifest.digest, configDigest: manifest.digest, createdAt: nil, byteCount: 1,
            labels: order.labels, diffIDs: [], boot: nil)
        registry.push(SimulatedRegistry.Image(summary: summary, manifestBytes: manifest.bytes))
        let adoption = Adoption(
            id: id, summary: summary, selection: order.selection, isAncestor: order.isAncestor, listed: own)
        return try await agreement.adopt(adoption, manifest)?.id
    }
}
