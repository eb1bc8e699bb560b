// A repo on loopback: each host has a registry of its own under the name, and the ledger has one record for all of them.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Testing

@Suite struct `A repo that each host has for itself` {
    /// Each host sees that the other's stage has no tag.
    @Test func `is built on, whatever another host publishes`() throws {
        let (stages, chosen, child, tags) = try CalmStory.tell { registry in
            let registries = [registry, SimulatedRegistry(registry.world, registry.ledger)]
            var stages: [StageID] = []
            for (number, registry) in registries.enumerated() {
                stages.append(
                    try await SimulatedBuilder(calm: "a\(number)", registry).publish(CalmStory.order("a")).0.id)
            }
            let order = CalmStory.order("b", on: stages[0])
            let child = try await SimulatedBuilder(calm: "b", registry).publish(order).0.id
            // Listings may lag behind.
            try await registry.world.clock.sleep(for: .seconds(10))
            var chosen: [StageID] = []
            for (number, registry) in registries.enumerated() {
                chosen.append(
                    try await SimulatedBuilder(calm: "c\(number)", registry).publish(CalmStory.order("a")).0.id)
            }
            return (stages, chosen, registry.ledger.find(child)?.state, registries.flatMap { $0.listed() })
        }
        #expect(Set(stages).count == 2 && chosen == stages)
        #expect(child == .tagged)
        #expect(!tags.contains { $0.hasSuffix(TagListing.rejectedSuffix) }, "\(tags)")
    }
}
