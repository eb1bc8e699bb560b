// Lets one caller at a time work on a key; others wait for their turn, or for its result.
import Synchronization

package final class SingleFlight<Key: Hashable & Sendable>: Sendable {
    private enum Wakeup: Sendable {
        /// The key is now the waiter's.
        case turn
        case cancelled
        /// The `Result` of another caller of `share`.
        case shared(any Sendable)
    }

    private struct Waiter {
        let ticket: UInt64
        /// Whether another caller's result will do.
        let shares: Bool
        let continuation: CheckedContinuation<Wakeup, Never>
    }

    private struct State {
        /// Who waits for a key that somebody works on, first come first.
        var busy: [Key: [Waiter]] = [:]
        /// How many work on each of those keys.
        var working: [Key: Int] = [:]
        /// Of no two who wait.
        var nextTicket: UInt64 = 0
    }

    private let state = Mutex(State())

    private let width: Int

    /// - Parameter width: how many callers may work on one key at the same time.
    package init(width: Int = 1) { self.width = width }

    /// How many callers wait for `key`.
    func waiterCount(_ key: Key) -> Int { state.withLock { $0.busy[key]?.count ?? 0 } }

    /// Runs `work` while fewer than `width` others do for `key`. Who is cancelled waits no longer.
    package func run<Value: Sendable>(_ key: Key, _ work: () async throws -> Value) async throws -> Value {
        guard case .turn = await take(key, shares: false) else { throw CancellationError() }
        defer { release(key) }
        try Task.checkCancellation()
        return try await work()
    }

    /// Like `run`, but the callers of `share` that are waiting for `key` when `work` ends get its value or error.
    ///
    /// `work` runs in its caller's task. If that is cancelled, nothing is shared and the next in line runs its own.
    package func share<Value: Sendable>(_ key: Key, _ work: () async throws -> Value) async throws -> Value {
        while true {
            try Task.checkCancellation()
            switch await take(key, shares: true) {
            case .turn: return try await lead(key, work)
            case .cancelled: throw CancellationError()
            case .shared(let result):
                // A result of another type answers another question.
                if let result = result as? Result<Value, any Error> { return try result.get() }
            }
        }
    }

    private func lead<Value: Sendable>(_ key: Key, _ work: () async throws -> Value) async throws -> Value {
        defer { release(key) }
        try Task.checkCancellation()
        do {
            let value = try await work()
            publish(Result<Value, any Error>.success(value), key)
            return value
        } catch {
            if !Task.isCancelled, !(error is CancellationError) {
                publish(Result<Value, any Error>.failure(error), key)
            }
            throw error
        }
    }

    private func publish(_ result: any Sendable, _ key: Key) {
        let sharers = state.withLock { state in
            let waiters = state.busy[key] ?? []
            state.busy[key] = waiters.filter { !$0.shares }
            return waiters.filter(\.shares)
        }
        for waiter in sharers { waiter.continuation.resume(returning: .shared(result)) }
    }

    private func take(_ key: Key, shares: Bool) async -> Wakeup {
        let ticket = state.withLock { state in
            state.nextTicket += 1
            return state.nextTicket
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let wakeup = state.withLock { state -> Wakeup? in
                    guard state.working[key] == width else {
                        state.working[key, default: 0] += 1
                        return .turn
                    }
                    if Task.isCancelled { return .cancelled }
                    state.busy[key, default: []].append(
                        Waiter(ticket: ticket, shares: shares, continuation: continuation))
                    return nil
                }
                if let wakeup { continuation.resume(returning: wakeup) }
            }
        } onCancel: {
            leave(key, ticket)?.resume(returning: .cancelled)
        }
    }

    private func leave(_ key: Key, _ ticket: UInt64) -> CheckedContinuation<Wakeup, Never>? {
        state.withLock { state in
            guard let place = state.busy[key]?.firstIndex(where: { $0.ticket == ticket }) else { return nil }
            return state.busy[key]?.remove(at: place).continuation
        }
    }

    /// The next in line, if there is one, takes over; otherwise the key is free.
    private func release(_ key: Key) {
        let next = state.withLock { state -> CheckedContinuation<Wakeup, Never>? in
            guard var waiters = state.busy[key], !waiters.isEmpty else {
                state.busy[key] = nil
                state.working[key] = state.working[key].flatMap { $0 > 1 ? $0 - 1 : nil }
                return nil
            }
            let first = waiters.removeFirst()
            state.busy[key] = waiters
            return first.continuation
        }
        next?.resume(returning: .turn)
    }
}
