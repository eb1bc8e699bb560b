// Values that are computed once for each key.
import Synchronization

/// A failure is kept like a value, so that a silent remote is waited for once. A cancellation is its caller's alone.
package final class Memo<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let cells = Mutex<[Key: OnceValue<Result<Value, any Error>>]>([:])

    package init() {}

    /// Callers of the same key wait for the first; others don't.
    package func value(for key: Key, _ make: () throws -> Value) throws -> Value {
        let cell = cells.withLock { cells in
            let cell = cells[key] ?? OnceValue()
            cells[key] = cell
            return cell
        }
        return try cell.value {
            do { return .success(try make()) } catch  where !(error is CancellationError) { return .failure(error) }
        }.get()
    }
}
