// Claims in drawn meshes, seed by seed: stages are built once where all agree, and every order ends where nobody does.
import MeshSimulation
import Synchronization
import TestSupport
import Testing

@Suite struct `Seeded claims` {
    private static func tell(_ kind: ClaimStory.Kind) -> [String: Int] {
        let ends = Mutex<[String: Int]>([:])
        Seeds.check { seed in
            do {
                let told = try Simulation.run(seed: seed) { clock in
                    let story = ClaimStory(seed: seed, kind, clock)
                    await story.run()
                    return story.state.withLock { $0 }
                }
                ends.withLock { $0.merge(told.ends, uniquingKeysWith: +) }
                guard let violation = told.violations.first else { return nil }
                return ([violation] + told.lines.suffix(200)).joined(separator: "\n")
            } catch {
                return "\(error)"
            }
        }
        return ends.withLock { $0 }
    }

    /// Also while homes die and move.
    @Test(.tags(.slow)) func `build each stage once where live nodes agree`() {
        let ends = Self.tell(.agreeing)
        if Seeds.all.count >= 100 { #expect(Set(ends.keys).isSuperset(of: ["made", "failed", "taken", "cancelled"])) }
    }

    @Test(.tags(.slow)) func `end, whatever happens`() {
        let ends = Self.tell(.wild)
        if Seeds.all.count >= 100 { #expect(Set(ends.keys).isSuperset(of: ["made", "failed", "taken", "cancelled"])) }
    }
}
