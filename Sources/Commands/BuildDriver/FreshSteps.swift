// Lets the builds of a server that ignore the cache share the steps that they run, as BuildKit does.
import Digests
import Reports
import Stages
import Synchronization
import Tasks

/// A build may take a result from any build that was still running when it began, or began later, unless the step
/// had started more than `ageMax` before that.
final class FreshSteps: Sendable {
    struct Key: Hashable, Sendable {
        let digest: StageDigest
        /// The layers that the step is built on and reads.
        let inputs: StepRecord
    }

    enum Turn: Sendable {
        /// Run the step, and call `finish`, `move` or `abandon`.
        case run
        /// Ask again after this signal, or after `moveTime`.
        case wait(SharedAnswer<Void>)
        /// `node` is empty for this host.
        case take(StageResult, node: String)
    }

    private struct Step {
        let owner: Int
        let startedAt = ContinuousClock.now
        let changed = SharedAnswer<Void>()
        var result: (value: StageResult, node: String)?
        var movedAt: ContinuousClock.Instant?
        /// Builds that have had the result. One that asks again has lost it.
        var takers: Set<Int> = []
        /// The first build that began after the owner had ended.
        var expiresAt = Int.max
    }

    private struct State {
        var steps: [Key: Step] = [:]
        /// When each running build began.
        var builds: [Int: ContinuousClock.Instant] = [:]
        var nextBuild = 0
    }

    /// A recalled step stays with its build for so long: the next in line may be on a busy node, too.
    static let moveTime = Duration.seconds(5)

    /// The targets of a large bake take a while to arrive.
    private static let ageMax = Duration.seconds(30)

    private let state = Mutex(State())

    /// Gives the number of a new build.
    func begin() -> Int {
        state.withLock { state in
            defer { state.nextBuild += 1 }
            state.builds[state.nextBuild] = .now
            return state.nextBuild
        }
    }

    func end(_ build: Int) {
        state.withLock { state in
            state.builds[build] = nil
            for (key, step) in state.steps where step.owner == build { state.steps[key]?.expiresAt = state.nextBuild }
            let oldest = state.builds.keys.min() ?? .max
            state.steps = state.steps.filter { $0.value.expiresAt > oldest }
        }
    }

    func turn(of build: Int, at key: Key) -> Turn {
        state.withLock { state in
            guard let step = state.steps[key], build < step.expiresAt, !step.takers.contains(build),
                step.startedAt.duration(to: state.builds[build] ?? .now) < Self.ageMax,
                step.movedAt.map({ $0.duration(to: .now) < Self.moveTime }) ?? true
            else {
                state.steps.updateValue(Step(owner: build), forKey: key)?.changed.give(())
                return .run
            }
            guard step.owner != build else {
                state.steps[key]?.movedAt = nil
                return .run
            }
            guard let result = step.result else { return .wait(step.changed) }
            state.steps[key]?.takers.insert(build)
            return .take(result.value, node: result.node)
        }
    }

    func finish(_ key: Key, of build: Int, with result: StageResult, on node: String) {
        change(key, of: build) { step in
            step?.result = (result, node)
            step?.takers = [build]
        }?.give(())
    }

    func move(_ key: Key, of build: Int) { _ = change(key, of: build) { $0?.movedAt = .now } }

    /// The next build in line runs the step itself, and so gets its own log of a failure.
    func abandon(_ key: Key, of build: Int) { change(key, of: build) { $0 = nil }?.give(()) }

    /// Does nothing unless others wait for this build's run.
    private func change(_ key: Key, of build: Int, _ body: (inout Step?) -> Void) -> SharedAnswer<Void>? {
        state.withLock { state in
            guard let step = state.steps[key], step.owner == build, step.result == nil else { return nil }
            body(&state.steps[key])
            return step.changed
        }
    }
}
