// Several hosts build the same images and publish them at once, while builds are killed and the ledger fails; then all is
// calm, and they build again.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Reports
import Solver
import Stages

struct PublishingStory: Sendable {
    enum Death: Sendable {
        case after(milliseconds: Int)
        /// When so many lines were told.
        case atLine(Int)
    }

    var project: DrawnProject
    var faults = Faults.none
    var ledgerFaults = LedgerFaults()
    /// When each builder begins, in milliseconds, and when it is killed.
    var builders: [(start: Int, death: Death?)] = []
    /// When nobody answers for the ledger, in seconds.
    var outage: Range<Int>?
    /// What stands between the builders and the ledger.
    var breaking: @Sendable (SimulatedLedger) -> any Ledger = { $0 }
    /// What stands between a build and its host's `PublishProtocol`.
    var publisher: @Sendable (SimulatedBuilder) -> any Publisher = { $0 }
    /// The commit of each builder, then those of the two calm builds; empty without git files.
    var heads: [MappingCommit] = []

    private static let imagesMax = 2

    static func drawn(_ random: inout SeededGenerator) -> PublishingStory {
        var story = PublishingStory(project: .drawn(&random))
        // Images are built by another story: here it is enough that one may need another.
        story.project.images = Array(story.project.images.prefix(imagesMax))
        story.faults.lateAnswers = random.chance(30) ? 3 : 0
        story.ledgerFaults = random.chance(80) ? .many : LedgerFaults()
        story.builders = (0..<2 + random.below(2)).map { _ in
            (random.below(2_000), random.chance(30) ? Death.after(milliseconds: random.below(8_000)) : nil)
        }
        if random.chance(20) {
            let start = random.below(8)
            story.outage = start..<start + 1 + random.below(60)
        }
        return story
    }

    static func drawnOnBranches(_ random: inout SeededGenerator) -> PublishingStory {
        var story = drawn(&random)
        story.project = story.project.withGit(&random)
        if random.chance(60) { story.project = story.project.recorded(&random) }
        var branches = Branches(count: story.builders.count, &random)
        story.heads = story.builders.indices.map { branches.checkout($0, &random) }
        branches.move(&random)
        story.heads += [branches.head(0), branches.head(1)]
        return story
    }

    /// The world in which it was told.
    func tell(seed: UInt64, _ clock: SimulatedClock) async -> SimulatedWorld {
        let world = SimulatedWorld(seed: seed, clock: clock, faults: faults)
        let registry = SimulatedRegistry.drawn(seed, world, ledgerFaults)
        let ledger = registry.ledger
        await withDiscardingTaskGroup { group in
            for (number, builder) in builders.enumerated() {
                group.addTask {
                    try? await clock.sleep(for: .milliseconds(builder.start))
                    await build("b\(number)", number, registry, builder.death)
                }
            }
            if let outage { group.addTask { await fail(ledger, outage, clock) } }
        }
        // What is under way without anybody who waits for it.
        _ = ledger.settled()
        ledger.setFaults(LedgerFaults())
        async let one = build("c0", builders.count, registry, isCalm: true)
        async let other = build("c1", builders.count + 1, registry, isCalm: true)
        let chosen = await [one, other]
        world.require(!heads.isEmpty || chosen[0] == chosen[1], "two builds chose \(chosen)")
        registry.checkHistory()
        return world
    }

    private func fail(_ ledger: SimulatedLedger, _ outage: Range<Int>, _ clock: SimulatedClock) async {
        try? await clock.sleep(for: .seconds(outage.lowerBound))
        ledger.setDown(true)
        try? await clock.sleep(for: .seconds(outage.count))
        ledger.setDown(false)
    }

    /// The stages that it ended with.
    @discardableResult
    private func build(
        _ name: String, _ number: Int, _ registry: SimulatedRegistry, _ death: Death? = nil, isCalm: Bool = false
    ) async -> [StageID] {
        let world = registry.world
        let builder = SimulatedBuilder(name, registry, ledger: breaking(registry.ledger), offset: isCalm ? 0 : nil)
        let project = heads.isEmpty ? project : project.at(heads[number])
        let run = BuildRun(project, world, builder: name, publisher: publisher(builder))
        let outcome: BuildOutcome
        switch death {
        case .after(let milliseconds)?: outcome = await run.run(cancellingAfter: .milliseconds(milliseconds))
        case .atLine(let line)?: outcome = await run.run(cancellingAtLine: line)
        case nil:
            outcome = await run.run()
            let failure = outcome.failure ?? ""
            let isExplained = !isCalm && failure.contains("Correct the wrong clock")
            world.require(outcome.failure == nil || isExplained, "\(name) failed: \(failure)")
        }
        guard outcome.failure == nil else { return [] }
        let named = outcome.records.flatMap { $0.stages.map(\.facts) + [$0.facts] }
        for facts in named { registry.checkNamed(facts.id, facts.manifestDigest) }
        return named.map(\.id)
    }
}
