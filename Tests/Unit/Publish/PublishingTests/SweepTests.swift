// Stages that were cleaned away: what the ledger hears of them before they are published again.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Testing

@testable import Publishing

@Suite struct `A sweep` {
    /// Two stages were published, and one was cleaned away since. Their states after a sweep with a listing of `tags`.
    private static func states(_ tags: [String]) throws -> [Publication.State?] {
        try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let gone = try await builder.publish(CalmStory.order("a")).0.id
            let kept = try await builder.publish(CalmStory.order("b")).0.id
            registry.remove(gone)
            _ = try await builder.agreement.sweep(registry.ledger, TagListing(tags), after: nil)
            return [gone, kept].map { registry.ledger.find($0)?.state }
        }
    }

    /// The listing has neither: it lags behind.
    @Test func `notes what has lost its tag, and nothing that only a listing lacks`() throws {
        #expect(try Self.states(["weft-ledger-first"]) == [.cleaned, .tagged])
    }

    @Test func `notes nothing in a repo that is not known to be the ledger's`() throws {
        #expect(try Self.states([]) == [.tagged, .tagged])
        #expect(try Self.states(["weft-ledger-second"]) == [.tagged, .tagged])
    }

    /// So that one that is cut off has done something, and the next one goes on.
    @Test func `goes on page by page`() throws {
        let names = ["a", "b", "c", "d", "e"]
        let counts = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            for name in names { registry.remove(try await builder.publish(CalmStory.order(name)).0.id) }
            var (found, last): ([Int], StageID?) = ([], nil)
            repeat {
                let page = try await builder.agreement.sweep(
                    registry.ledger, TagListing(["weft-ledger-first"]), after: last)
                found.append(page.count)
                last = page.last
            } while last != nil
            return found
        }
        #expect(counts == [3, 2])
    }

    private static let month = Duration.seconds(31 * 86_400)

    /// The ledger counts the time from when it is asked for the first time.
    @Test func `has the ledger forget what was cleaned away long ago`() throws {
        let (isKnown, kept, isNewer) = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let gone = try await builder.publish(CalmStory.order("a")).0.id
            let kept = try await builder.publish(CalmStory.order("b")).0.id
            registry.remove(gone)
            var isKnown: [Bool] = []
            for _ in 0..<4 {
                _ = try await builder.agreement.sweep(registry.ledger, TagListing(registry.listed()), after: nil)
                isKnown.append(registry.ledger.find(gone) != nil)
                try await registry.world.clock.sleep(for: Self.month)
            }
            let again = try await builder.publish(CalmStory.order("a")).0.id
            return (isKnown, registry.ledger.find(kept)?.state, again.timestamp > gone.timestamp)
        }
        #expect(isKnown == [true, true, false, false])
        #expect(kept == .tagged && isNewer)
    }

    /// Whoever meets that tag has to hear what it is worth.
    @Test(arguments: [([""], .rejected), (["-rejected"], .rejected), ([], nil)] as [([String], Publication.State?)])
    func `has nothing forgotten that was rejected while the repo has a tag of it`(
        endings: [String], state: Publication.State?
    ) throws {
        let found = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let id = try await builder.publish(CalmStory.order("a")).0.id
            try await builder.agreement.records.reject(id, reason: "a layer of it is lost")
            let listing = TagListing(["weft-ledger-first"] + endings.map { "\(id)\($0)" })
            for _ in 0..<3 {
                try await registry.world.clock.sleep(for: Self.month)
                _ = try await builder.agreement.sweep(registry.ledger, listing, after: nil)
            }
            return registry.ledger.find(id)?.state
        }
        #expect(found == state)
    }

    /// A build met one whose layers went with its tag.
    @Test func `is not needed for a stage that a build could not use`() throws {
        let (state, tags) = try CalmStory.tell { registry in
            let builder = SimulatedBuilder(calm: "a", registry)
            let gone = try await builder.publish(CalmStory.order("a")).0.id
            registry.remove(gone)
            try await builder.agreement.records.reject(gone, reason: "a layer of it is not there")
            return (registry.ledger.find(gone)?.state, registry.listed())
        }
        #expect(state == .cleaned)
        #expect(tags == ["weft-ledger-first"], "nobody could bring it back")
    }
}
