// Builds beside cleanups, seed by seed.
import MeshSimulation
import TestSupport
import Testing

@Suite struct `Seeded cleanup` {
    @Test(.tags(.slow)) func `deletes no stage of a build that succeeded during the run`() {
        Seeds.check(Seeds.first(100)) { SeededStory.cleanupBesideBuilds.trouble(seed: $0) }
    }

    /// With this seed a build lists a mark, the cleanup ends before the mark is read, and the next listing lags.
    @Test func `deletes no stage of a build that could not read a listed mark`() throws {
        #expect(try CleanupScenario.run(seed: 168_005_725).violations.isEmpty)
    }

    @Test(.tags(.slow), arguments: CleanupScenario.Omission.allCases)
    func `deletes such a stage without a part of the protocol`(omission: CleanupScenario.Omission) throws {
        let seed = try (UInt64(0)..<200).first { seed in
            try CleanupScenario.run(seed: seed, without: omission).violations.contains {
                $0.contains("of a build that succeeded")
            }
        }
        #expect(seed != nil)
    }
}
