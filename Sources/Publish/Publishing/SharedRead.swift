// Lets concurrent callers share one read of changing state, such as a listing of tags.
import Synchronization
import Tasks

/// A caller gets only the result of a read that began after its call, so sharing never makes an answer stale.
final class SharedRead<Value: Sendable>: Sendable {
    private struct State {
        var begun = 0
        var last: (number: Int, result: Result<Value, any Error>)?
    }

    private let state = Mutex(State())
    private let turns = SingleFlight<Int>()

    /// Errors are shared too, or each waiter would sit through a timeout of its own. A cancellation is not.
    func value(_ read: () async throws -> Value) async throws -> Value {
        let earlier = state.withLock { $0.begun }
        return try await turns.run(0) {
            if let last = state.withLock({ $0.last }), last.number > earlier { return try last.result.get() }
            let number = state.withLock { state in
                state.begun += 1
                return state.begun
            }
            let result: Result<Value, any Error>
            do { result = .success(try await read()) } catch { result = .failure(error) }
            if !Task.isCancelled { state.withLock { $0.last = (number, result) } }
            return try result.get()
        }
    }
}
