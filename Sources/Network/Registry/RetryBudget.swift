// Limits how long a group of requests may wait for a registry that fails or throttles them.
import Synchronization

/// It counts elapsed time, so requests that wait at the same time draw on it once. Transfers that succeed draw nothing.
package final class RetryBudget: Sendable {
    package struct Exceeded: Error, CustomStringConvertible {
        package let description: String
    }

    /// Applies to all requests of the task.
    @TaskLocal package static var current: RetryBudget?

    private let limit: Duration
    private let state = Mutex((spent: Duration.zero, countedUntil: ContinuousClock.now))

    package init(_ limit: Duration) { self.limit = limit }

    /// Throws once nothing is left.
    package func remaining() throws(Exceeded) -> Duration {
        let left = limit - state.withLock { $0.spent }
        guard left > .zero else { throw exceeded(reason: nil) }
        return left
    }

    /// Counts the time since `start` as lost.
    package func charge(since start: ContinuousClock.Instant) { _ = charge(from: start, to: .now, always: true) }

    /// Counts a wait that begins now. Throws, and counts nothing, if it does not fit.
    func reserve(_ delay: Duration, after reason: String) throws(Exceeded) {
        guard charge(from: .now, to: .now + delay, always: false) else { throw exceeded(reason: reason) }
    }

    private func charge(from start: ContinuousClock.Instant, to end: ContinuousClock.Instant, always: Bool) -> Bool {
        state.withLock { state in
            let added = max(max(start, state.countedUntil).duration(to: end), .zero)
            guard always || state.spent + added <= limit else { return false }
            state.spent += added
            state.countedUntil = max(state.countedUntil, end)
            return true
        }
    }

    private func exceeded(reason: String?) -> Exceeded {
        let cause = reason.map { "a request failed (\($0)), and " } ?? ""
        return Exceeded(description: cause + "a build waits at most \(limit.components.seconds) s for this registry")
    }
}
