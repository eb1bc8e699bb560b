// The stories of publishing, by seed.
import MeshSimulation
import Synchronization

extension SeededStory {
    /// Several hosts publish the same stages at once.
    static let publishing = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        let story = PublishingStory.drawn(&random)
        return try Simulation.run(seed: seed) { clock in await story.tell(seed: seed, clock) }
    }

    /// Their inputs differ under the same digests; some write no records, and some ignore the cache.
    static let publishingVariants = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        let scenario = VariantsScenario.drawn(&random)
        return try Simulation.run(seed: seed) { clock in await scenario.run(seed: seed, clock) }
    }

    /// Each host builds a branch of its own.
    static let publishingBranches = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        let story = PublishingStory.drawnOnBranches(&random)
        return try Simulation.run(seed: seed) { clock in await story.tell(seed: seed, clock) }
    }

    static let cleanupBesideBuilds = SeededStory { try CleanupScenario.run(seed: $0) }

    /// `publishing` with everything that can happen to nodes, links, clocks and disks.
    static let publishingInWildMesh = SeededStory { seed in
        var random = SeededGenerator(seed: seed)
        var story = WholeStory.drawn(&random, isWild: true)
        let shared = Mutex<SimulatedRegistry?>(nil)
        story.publisher = { world, client in
            let registry = shared.withLock { shared in
                let registry = shared ?? .drawn(seed, world)
                shared = registry
                return registry
            }
            return SimulatedBuilder(client, registry, offset: 0)
        }
        let world = try story.told(seed: seed)
        shared.withLock { $0 }?.checkHistory()
        return world
    }
}
