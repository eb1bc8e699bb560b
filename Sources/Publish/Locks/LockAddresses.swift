// Where one space of locks is served: at one address, or at several that give the same locks, as a mesh's voters do.
import Synchronization

final class LockAddresses: Sendable {
    private let find: @Sendable () async throws -> [String]
    /// The one to ask first comes first; empty: they are to be found.
    private let known = Mutex<[String]>([])

    init(_ find: @escaping @Sendable () async throws -> [String]) { self.find = find }

    /// Throws `LockError` when there are none for good, and `TransientLockError` while nobody says where they are.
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

    /// Others are asked before `address` from now on. Of many who find it silent at once one is heard.
    func postpone(_ address: String) {
        known.withLock { known in
            guard known.first == address else { return }
            known = Array(known.dropFirst()) + [address]
        }
    }

    /// They are found anew for who asks next.
    func forget() { known.withLock { $0 = [] } }
}
