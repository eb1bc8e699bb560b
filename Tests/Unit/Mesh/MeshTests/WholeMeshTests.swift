// The whole mesh in simulated worlds, seed by seed: several builds on several nodes, and whatever can happen to them.
import Claims
import MeshSimulation
import TestSupport
import Testing

/// These stories are long: Tests/Simulation/run tells thousands of them, in a release build.
@Suite struct `Seeded meshes` {
    private static func check(_ story: SeededStory, _ count: UInt64 = 10) {
        Seeds.check(Seeds.first(count)) { story.trouble(seed: $0) }
    }

    @Test func `build for several people, and each step once`() { Self.check(.calmMesh) }

    @Test(.tags(.slow)) func `get over whatever happens to nodes, links and disks`() { Self.check(.wildMesh) }

    @Test(.tags(.slow)) func `reuse no stage that has another record`() { Self.check(.recordedMesh) }

    @Test(.tags(.slow)) func `give no client the files of another's branch`() { Self.check(.branchedMesh) }

    @Test(.tags(.slow)) func `of mixed platforms run steps only where they may`() { Self.check(.mixedMesh) }

    @Test(.tags(.slow)) func `fail no build for broken hosts and full disks`() { Self.check(.brokenNodes) }

    @Test(.tags(.slow)) func `lose a node at any moment`() { Self.check(.killedNode) }

    @Test(.tags(.slow)) func `build on for a client whose network was away`() { Self.check(.awayClient) }

    @Test(.tags(.slow)) func `of fifty nodes build for several people, and each step once`() {
        Self.check(.greatMesh, 1)
    }

    @Test func `leave no slot idle while a step of many builds waits`() { Self.check(.crowdedMesh, 5) }

    @Test func `are seen to leave slots idle where nodes offer none`() throws {
        let found = try (UInt64(0)..<5).contains { seed in
            try SeededStory.crowdedMeshWithoutOffers.tell(seed).violations.contains { $0.contains("has been idle") }
        }
        #expect(found)
    }

    /// The rules find what they are for.
    @Test func `are seen to build twice where homes forget who builds`() {
        let found = (UInt64(0)..<20).contains { seed in
            var random = SeededGenerator(seed: seed)
            var story = WholeStory.drawn(&random, isWild: false)
            story.claimLimits.deadAfter = .milliseconds(300)
            let world = try? story.told(seed: seed)
            return world?.violations.contains { $0.contains("for another build") } ?? false
        }
        #expect(found)
    }
}
