// An answer that comes once, to any number of tasks that can each be cancelled.
import Synchronization
import Tasks

/// The first answer counts.
final class SharedAnswer<Value: Sendable>: Sendable {
    private struct State {
        var value: Value?
        var waiters: [ObjectIdentifier: OnceAnswer<Value?>] = [:]
    }

    private let state = Mutex(State())

    func give(_ value: Value) {
        let waiters = state.withLock { state -> [OnceAnswer<Value?>] in
            guard state.value == nil else { return [] }
            state.value = value
            return Array(state.waiters.values)
        }
        for waiter in waiters { waiter.give(value) }
    }

    /// Nil when the task is cancelled before there is an answer.
    func value() async -> Value? {
        let waiter = OnceAnswer<Value?>()
        let known = state.withLock { state in
            if state.value == nil { state.waiters[ObjectIdentifier(waiter)] = waiter }
            return state.value
        }
        if let known { return known }
        defer { state.withLock { $0.waiters[ObjectIdentifier(waiter)] = nil } }
        return await waiter.value(ifCancelled: nil)
    }
}
