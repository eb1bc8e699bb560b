// The second choice among stages of one digest that were built from different inputs.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Stages
import TestSupport
import Testing

@testable import Publishing

@Suite struct `Variants of a digest` {
    /// For each publication, the place of the first one that gave the same stage.
    private func winners(_ variants: Variant...) throws -> [Int] {
        let ids = try CalmStory.tell { registry in
            var ids: [StageID] = []
            for variant in variants {
                try await registry.world.clock.sleep(for: .seconds(10))
                let order = variant.order("a", listing: TagListing(registry.listed()))
                ids.append(try await SimulatedBuilder(calm: "b", registry).publish(order).0.id)
            }
            return ids
        }
        return ids.compactMap(ids.firstIndex)
    }

    private let one = Variant(number: 1)
    private let two = Variant(number: 2)

    @Test func `are published once each`() throws {
        #expect(try winners(one, two, one, two) == [0, 1, 0, 1])
    }

    @Test func `without a record are adopted only by a build of the same inputs`() throws {
        #expect(try winners(Variant(number: 1, mode: .recordless), two, one) == [0, 1, 0])
    }

    @Test func `are all the same to a publisher without records`() throws {
        #expect(try winners(one, two, Variant(number: 2, mode: .recordless)) == [0, 1, 0])
    }

    @Test func `are superseded by each build without the cache`() throws {
        let anew = Variant(number: 1, mode: .noCache)
        #expect(try winners(one, two, anew, one, anew, one, two) == [0, 1, 2, 2, 4, 4, 1])
    }

    @Test func `get a timestamp after the one that they supersede, though its tag is gone`() throws {
        let (gone, id) = try CalmStory.tell { registry in
            let gone = StageID(digest: StageDigest(of: ["a"]), timestamp: registry.world.milliseconds + 60_000)
            let order = Variant(number: 1, mode: .noCache).order("a", listing: TagListing([gone.description]))
            return (gone, try await SimulatedBuilder(calm: "a", registry).publish(order).0.id)
        }
        #expect(id.timestamp == gone.timestamp + 1)
    }

    /// They share one compare-and-set. Without pauses the last publisher would lose it to each of the others.
    @Test(.tags(.slow)) func `are all published when sixty hosts begin at once`() throws {
        let count = 60
        let (ids, proposals) = try CalmStory.tell { registry in
            let ids = try await withThrowingTaskGroup { group in
                for number in 0..<count {
                    let builder = SimulatedBuilder(calm: "b\(number)", registry)
                    group.addTask { try await builder.publish(Variant(number: number).order("a")).0.id }
                }
                return try await group.reduce(into: Set<StageID>()) { $0.insert($1) }
            }
            return (ids, registry.world.lines.count { $0.contains(" proposed ") })
        }
        #expect(ids.count == count)
        #expect(proposals < 10 * count)
    }

    @Test(.tags(.slow)) func `are found by their tags when the ledger lists only newer ones`() throws {
        let (first, found, isAdopted) = try CalmStory.tell { registry in
            let order = Variant(number: 0).order("a")
            let first = try await SimulatedBuilder(calm: "a", registry).publish(order).0.id
            for later in 1...Int64(PublicationLimits.publicationsMax) {
                let publication = Publication(
                    id: StageID(digest: first.digest, timestamp: first.timestamp + later), nonce: "n",
                    image: .init(manifestBytes: [], config: BlobDigest(of: []), diffIDs: []), state: .cleaned)
                _ = try await registry.ledger.propose(publication, on: .init(.max))
            }
            try await registry.world.clock.sleep(for: .seconds(10))
            let builder = SimulatedBuilder("b", registry, ledger: NewestRecords(ledger: registry.ledger), offset: 0)
            let (found, isAdopted) = try await builder.publish(order)
            return (first, found.id, isAdopted)
        }
        #expect(found == first && isAdopted)
    }
}

/// Lists as `EtcdLedger` does.
private struct NewestRecords: Ledger {
    let ledger: any Ledger

    private func newest(_ list: PublicationList) -> PublicationList {
        PublicationList(list.publications.suffix(PublicationLimits.publicationsMax), version: list.version)
    }

    func epoch() async throws -> String? { try await ledger.epoch() }
    func publications(of digest: StageDigest) async throws -> PublicationList {
        newest(try await ledger.publications(of: digest))
    }
    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        let proposed = try await ledger.propose(publication, on: version)
        return if case .lost(let list) = proposed { .lost(newest(list)) } else { proposed }
    }
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try await ledger.mark(publication, as: state)
    }
}
