// Values that concurrent calls wait for: BuildKit's clients make the calls of one build in any order.
import GRPC
import Synchronization
import Tasks

final class Rendezvous<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct State {
        var values: [Key: Value] = [:]
        var waiters: [Key: [OnceAnswer<Value?>]] = [:]
    }

    private let state = Mutex(State())

    var values: [Value] { state.withLock { Array($0.values.values) } }

    subscript(key: Key) -> Value? { state.withLock { $0.values[key] } }

    /// False when the key is taken.
    func add(_ value: Value, as key: Key) -> Bool {
        let waiters: [OnceAnswer<Value?>]? = state.withLock { state in
            guard state.values[key] == nil else { return nil }
            state.values[key] = value
            return state.waiters.removeValue(forKey: key) ?? []
        }
        for waiter in waiters ?? [] { waiter.give(value) }
        return waiters != nil
    }

    func remove(_ key: Key) { _ = state.withLock { $0.values.removeValue(forKey: key) } }

    private func value(of key: Key) async throws -> Value {
        let answer = OnceAnswer<Value?>()
        state.withLock { state in
            if let value = state.values[key] {
                answer.give(value)
            } else {
                state.waiters[key, default: []].append(answer)
            }
        }
        if let value = await answer.value(ifCancelled: nil) { return value }
        state.withLock { state in
            let others = state.waiters[key]?.filter { $0 !== answer } ?? []
            state.waiters[key] = others.isEmpty ? nil : others
        }
        throw CancellationError()
    }

    /// Nil after `limit`, or when the task is cancelled.
    func value(of key: Key, within limit: Duration) async -> Value? {
        if let value = self[key] { return value }
        return try? await Deadline.within(limit, otherwise: CancellationError()) { try await self.value(of: key) }
    }
}
