// When a build may fail: by a stage's own failure, or after as many tries of one stage as there are, all in vain.
package import Reports
package import Solver
import Synchronization

package final class TriedStages: Sendable {
    /// By title, how often a node was given the stage.
    private let tries = Mutex<[String: Int]>([:])

    package init() {}

    package func note(_ event: BuildEvent) {
        guard case .assigned(let title, _) = event else { return }
        tries.withLock { $0["\(title)", default: 0] += 1 }
    }

    /// Whether the build is done, must be planned again, or failed for one of the reasons that there are.
    package func mayFail(_ outcome: BuildOutcome, _ world: SimulatedWorld) -> Bool {
        guard let failure = outcome.failure, !outcome.mustPlanAgain else { return true }
        if world.faultMessages.contains(where: failure.contains) { return true }
        return tries.withLock { tries in
            tries.contains { $0.value >= BuildMachine.attemptsMax && failure.hasPrefix("stage \($0.key): ") }
        }
    }
}
