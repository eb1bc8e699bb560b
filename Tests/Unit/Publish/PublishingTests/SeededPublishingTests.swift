// Publishing in simulated worlds, seed by seed: whoever is killed, cut off or late, each stage is published once.
import Digests
import Ledgers
import MeshSimulation
import TestSupport
import Testing

@Suite struct `Seeded publishing` {
    /// Tests/Simulation/run tells thousands.
    @Test(.tags(.slow)) func `of several hosts at once gives each stage one publication`() {
        Seeds.check(Seeds.first(50)) { SeededStory.publishing.trouble(seed: $0) }
    }

    @Test(.tags(.slow)) func `of variants gives each build its own, and each variant one publication`() {
        Seeds.check(Seeds.first(100)) { SeededStory.publishingVariants.trouble(seed: $0) }
    }

    @Test func `of variants with a ledger that takes every proposal is seen to go wrong`() {
        let found = (UInt64(0)..<50).contains { seed in
            var random = SeededGenerator(seed: seed)
            var scenario = VariantsScenario.drawn(&random)
            scenario.breaking = { Credulous(ledger: $0) }
            let world = try? Simulation.run(seed: seed) { [scenario] clock in await scenario.run(seed: seed, clock) }
            return world?.violations.contains { $0.contains("can be chosen beside") } ?? false
        }
        #expect(found)
    }

    /// After each line that is told while nothing else happens: between the push, the record, the tag and the word that it
    /// stands, too.
    @Test func `goes on after a builder that died at any moment`() {
        var story = PublishingStory(
            project: DrawnProject(
                .staged("tool", .base("alpine"), .run("make"), .copy("files")),
                .unstaged("app", .base("alpine"), .run("install")).needing(0)))
        story.builders = [(0, nil)]
        let calm = try? Simulation.run(seed: 0) { [story] clock in await story.tell(seed: 0, clock) }
        let count = calm?.lines.firstIndex { $0.contains("b0: ended, all done") } ?? 0
        #expect(count > 20)
        for line in 0..<count {
            story.builders = [(0, .atLine(line))]
            let trouble = SeededStory.check {
                try Simulation.run(seed: 0) { [story] clock in await story.tell(seed: 0, clock) }
            }
            if let trouble { return _ = Issue.record("killed at line \(line): \(trouble)") }
        }
    }

    /// A story takes seconds here: Tests/Simulation/run tells thousands.
    @Test(.tags(.slow)) func `of a mesh in which everything fails keeps the same rules`() {
        Seeds.check(Seeds.first(3)) { SeededStory.publishingInWildMesh.trouble(seed: $0) }
    }

    /// The rules find what they are for.
    @Test func `with a ledger that takes every proposal is seen to go wrong`() {
        let found = (UInt64(0)..<20).contains { seed in
            var random = SeededGenerator(seed: seed)
            var story = PublishingStory.drawn(&random)
            story.breaking = { Credulous(ledger: $0) }
            let world = try? Simulation.run(seed: seed) { [story] clock in await story.tell(seed: seed, clock) }
            return world?.violations.contains { $0.contains("can be chosen beside") } ?? false
        }
        #expect(found)
    }
}

/// It does not look whether the list is still the one that the proposal was made on.
private struct Credulous: Ledger {
    let ledger: any Ledger

    func epoch() async throws -> String? { try await ledger.epoch() }
    func publications(of digest: StageDigest) async throws -> PublicationList {
        try await ledger.publications(of: digest)
    }
    func propose(_ publication: Publication, on _: PublicationList.Version) async throws -> Proposed {
        let now = try await ledger.publications(of: publication.id.digest)
        return try await ledger.propose(publication, on: now.version)
    }
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        try await ledger.mark(publication, as: state)
    }
}
