// Keeps the addresses of a lock server: a single one, or those of a mesh's voters, which are equivalent.
import Synchronization

/// The list is looked up on first use and then cached. An address that fails moves to its end.
final class LockAddresses: Sendable {
    private let find: @Sendable () async throws -> [String]
    /// The addresses in the order in which they are tried. It is empty until they are looked up.
    private let known = Mutex<[String]>([])

    init(_ find: @escaping @Sendable () async throws -> [String]) { self.find = find }

    /// Throws `LockError` for a permanent failure of the lookup, and `TransientLockError` for a transient one.
    func all() async throws -> [String] {
        let known = known.withLock { $0 }
        guard known.isEmpty else { return known }
        do {
            let found = try await find()
            self.known.withLock { $0 = found }
            return found
        } catch let error as LockError {
            throw error
        } catch {
            if error is CancellationError || Task.isCancelled { throw CancellationError() }
            throw TransientLockError("\(error)")
        }
    }

    /// Moves `address` to the end if it is the first, so concurrent failures of one address move it only once.
    func postpone(_ address: String) {
        known.withLock { known in
            guard known.first == address else { return }
            known = Array(known.dropFirst()) + [address]
        }
    }

    /// Makes the next caller look the addresses up again.
    func forget() { known.withLock { $0 = [] } }
}
