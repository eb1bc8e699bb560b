// An answer that comes once, to any number of tasks that can each be cancelled.
import Synchronization

/// The first answer counts.
package final class SharedAnswer<Value: Sendable>: Sendable {
    private struct State {
        var value: Value?
        var waiters: [ObjectIdentifier: OnceAnswer<Value?>] = [:]
    }

    private let state = Mutex(State())

    package init() {}

    /// Nil until there is an answer.
    package var current: Value? { state.withLock { $0.value } }

    /// False when there is an answer already.
    @discardableResult
    package func give(_ value: Value) -> Bool {
        let waiters = state.withLock { state -> [OnceAnswer<Value?>]? in
            guard state.value == nil else { return nil }
            state.value = value
            return Array(state.waiters.values)
        }
        for waiter in waiters ?? [] { waiter.give(value) }
        return waiters != nil
    }

    /// A cancelled task still gets an answer that is there.
    package func value() async throws(CancellationError) -> Value {
        let waiter = OnceAnswer<Value?>()
        let known = state.withLock { state in
            if state.value == nil { state.waiters[ObjectIdentifier(waiter)] = waiter }
            return state.value
        }
        if let known { return known }
        defer { state.withLock { $0.waiters[ObjectIdentifier(waiter)] = nil } }
        guard let value = await waiter.value(ifCancelled: nil) else { throw CancellationError() }
        return value
    }

    /// Returns when there is an answer, after `limit`, or when the task is cancelled.
    package func wait(atMost limit: Duration) async {
        guard current == nil else { return }
        _ = try? await Deadline.within(limit, otherwise: CancellationError()) { try await self.value() }
    }
}
