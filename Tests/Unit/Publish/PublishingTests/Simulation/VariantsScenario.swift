// Hosts publish variants of one chain of stages at once, while builds are killed and the ledger fails; then each variant is
// built twice more.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Stages

@testable import Publishing

struct VariantsScenario: Sendable {
    struct Build: Sendable {
        let variant: Variant
        /// Milliseconds, like `lifetime` and `clockOffset`.
        let start: Int
        let lifetime: Int?
        let clockOffset: Int64
    }

    let builds: [Build]
    let ledgerFaults: LedgerFaults
    /// What stands between the builders and the ledger.
    var breaking: @Sendable (SimulatedLedger) -> any Ledger = { $0 }

    private static let chain = ["parent", "child"]
    private static let variantCount = 3

    static func drawn(_ random: inout SeededGenerator) -> VariantsScenario {
        let builds = (0..<3 + random.below(5)).map { _ in
            let mode: Variant.Mode = random.chance(50) ? .recorded : random.chance(50) ? .recordless : .noCache
            return Build(
                variant: Variant(number: random.below(variantCount), mode: mode),
                start: random.below(random.chance(60) ? 300 : 8_000),
                lifetime: random.chance(25) ? random.below(3_000) : nil, clockOffset: Int64(random.below(3_000) - 1_500)
            )
        }
        return VariantsScenario(builds: builds, ledgerFaults: random.chance(70) ? .many : LedgerFaults())
    }

    func run(seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        let world = SimulatedWorld(seed: seed, clock: clock, faults: .none)
        let registry = SimulatedRegistry.drawn(seed, world, ledgerFaults)
        let results = await withTaskGroup { group in
            for (number, build) in builds.enumerated() {
                group.addTask { (build.variant, await run(build, "b\(number)", registry)) }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        _ = registry.ledger.settled()
        registry.ledger.setFaults(LedgerFaults())
        // Only a publication repairs, so a cache hit would not; and listings lag.
        for name in Self.chain {
            _ = try? await SimulatedBuilder("repair", registry, offset: 0).agreement
                .writer.finishInterrupted(of: StageDigest(of: [name]))
        }
        try? await clock.sleep(for: .seconds(10))
        for number in 0..<Self.variantCount {
            let renewed = results.filter { $0.0 == Variant(number: number, mode: .noCache) }.compactMap(\.1.first)
            await checkCalm(Variant(number: number), renewed: renewed, registry)
        }
        registry.checkHistory()
        return world
    }

    /// - Parameter renewed: the first stages of the builds that ignored the cache.
    private func checkCalm(_ variant: Variant, renewed: [PublishedStage], _ registry: SimulatedRegistry) async {
        let build = Build(variant: variant, start: 0, lifetime: nil, clockOffset: 0)
        async let one = run(build, "c\(variant.number)", registry)
        async let other = run(build, "d\(variant.number)", registry)
        let chosen = await [one, other]
        registry.world.require(
            chosen[0].map(\.id) == chosen[1].map(\.id), "two builds of \(variant.commit) chose different stages")
        guard let first = chosen[0].first else { return }
        for stage in renewed {
            registry.world.require(first.id >= stage.id, "\(first.id) is chosen, though \(stage.id) supersedes it")
        }
    }

    /// No stages when it was killed.
    private func run(_ build: Build, _ name: String, _ registry: SimulatedRegistry) async -> [PublishedStage] {
        let world = registry.world
        try? await world.clock.sleep(for: .milliseconds(build.start))
        let builder = SimulatedBuilder(name, registry, ledger: breaking(registry.ledger), offset: build.clockOffset)
        return await withTaskGroup(of: [PublishedStage].self) { group in
            group.addTask {
                do {
                    return try await build.variant.build(Self.chain, builder)
                } catch {
                    world.require(Task.isCancelled, "\(name) failed: \(error)")
                    return []
                }
            }
            if let lifetime = build.lifetime {
                group.addTask {
                    try? await world.clock.sleep(for: .milliseconds(lifetime))
                    return []
                }
            }
            defer { group.cancelAll() }
            return await group.next() ?? []
        }
    }
}
