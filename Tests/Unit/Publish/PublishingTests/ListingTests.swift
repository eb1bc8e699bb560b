// How often builders ask for all tags of a repo: in a large one that costs more than the rest of a publication.
import Digests
import LedgerTesting
import Ledgers
import Solver
import Testing

@Suite struct `A repo of one ledger` {
    @Test func `is listed once by a build that publishes new stages`() throws {
        let count = try CalmStory.tell { registry in
            // Whoever publishes first writes there whose repo it is.
            _ = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            let builder = SimulatedBuilder(calm: "b", registry)
            _ = try await builder.tags()
            for name in ["b", "c", "d"] { _ = try await builder.publish(CalmStory.order(name)) }
            return builder.own.listings.count
        }
        #expect(count == 1)
    }

    @Test func `is listed again where another build published the stage meanwhile`() throws {
        let (theirs, own, isAdopted, count) = try CalmStory.tell { registry in
            _ = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            let builder = SimulatedBuilder(calm: "b", registry)
            _ = try await builder.tags()
            let theirs = try await SimulatedBuilder(calm: "c", registry).publish(CalmStory.order("b")).0.id
            let (published, isAdopted) = try await builder.publish(CalmStory.order("b"))
            return (theirs, published.id, isAdopted, builder.own.listings.count)
        }
        #expect(own == theirs && isAdopted)
        #expect(count == 2)
    }

    /// Some host looked for its tag while it was gone, or in a registry of its own that is called the same.
    @Test func `has no stage twice that only the ledger takes for cleaned away`() throws {
        let (theirs, own, isAdopted, state) = try CalmStory.tell { registry in
            _ = try await SimulatedBuilder(calm: "a", registry).publish(CalmStory.order("a"))
            let builder = SimulatedBuilder(calm: "b", registry)
            _ = try await builder.tags()
            let theirs = try await SimulatedBuilder(calm: "c", registry).publish(CalmStory.order("b")).0.id
            if let known = registry.ledger.find(theirs) { try await registry.ledger.mark(known, as: .cleaned) }
            let (published, isAdopted) = try await builder.publish(CalmStory.order("b"))
            return (theirs, published.id, isAdopted, registry.ledger.find(theirs)?.state)
        }
        #expect(own == theirs && isAdopted)
        #expect(state == .tagged)
    }
}
