// Everybody chooses the oldest stage: who publishes by a wrong clock would displace others, and is refused.
import LedgerTesting
import MeshSimulation
import Synchronization
import Testing

@testable import Publishing

@Suite struct `A host that publishes` {
    /// How many changes the ledger and how many stages the repo has afterwards, and what the host was told.
    private static func publish(offset: Int64) throws -> (changes: Int, stages: Int, refusal: String?) {
        try CalmStory.tell { registry in
            var refusal: String?
            do {
                _ = try await SimulatedBuilder("a", registry, offset: offset).publish(CalmStory.order("a"))
            } catch let error as PublishingError {
                refusal = error.description
            }
            return (registry.ledger.history.count, registry.world.stageIDs.count, refusal)
        }
    }

    @Test(arguments: [0, 2_000, -2_000] as [Int64]) func `may have a clock that is a little off`(offset: Int64) throws {
        let (_, stages, refusal) = try Self.publish(offset: offset)
        #expect(stages == 1 && refusal == nil)
    }

    @Test(arguments: [(2_001, "ahead of", "+2 s"), (-60_000, "behind", "-60 s")] as [(Int64, String, String)])
    func `publishes nothing by one that is wrong, and is told so`(offset: Int64, side: String, found: String) throws {
        let (changes, stages, refusal) = try Self.publish(offset: offset)
        #expect(changes == 0 && stages == 0)
        let words = try #require(refusal)
        #expect(words.contains("clock is \(side) at least half") && words.contains("(registry: \(found))"))
        #expect(words.contains("Correct the wrong clock"))
    }

    @Test(arguments: [(0, nil), (5_000, "ahead of"), (-60_000, "behind")] as [(Int64, String?)])
    func `without a mesh is only warned of a clock that differs from the registry's`(offset: Int64, side: String?)
        throws
    {
        let (stages, warnings) = try CalmStory.tell { mesh in
            let world = mesh.world
            let ledger = SimulatedLedger(random: SeededGenerator(seed: 1), clock: world.clock, faults: LedgerFaults())
            let builder = SimulatedBuilder("a", SimulatedRegistry(world, ledger), offset: offset)
            _ = try await builder.publish(CalmStory.order("a"))
            return (world.stageIDs.count, builder.own.warnings.texts.withLock { $0 })
        }
        #expect(stages == 1)
        #expect(warnings.map { $0.contains("clock is \(side ?? "") the registry's") } == (side == nil ? [] : [true]))
    }
}
