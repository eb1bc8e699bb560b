// Whoever keeps leases for the lock API: one host in its memory, or a mesh's voters in etcd.
package import Locks

/// All throw `LockFault` when they can't say. A lease runs out when it is not renewed for `LeaseRecord.seconds`.
package protocol LeaseKeeper: Sendable {
    /// Throws `LockRefusal.shouldWait` while somebody else holds it, and `TransientKeeperError` while it can give none.
    func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle

    /// Throws a `LockRefusal` when the lock is certainly no longer the caller's: werf ends its build then.
    func renew(_ lock: LockID, uuid: String) async throws

    /// What is gone already counts as released.
    func release(_ lock: LockID, uuid: String) async throws
}

/// The caller is told to wait, since werf ends its build at any other answer, and why: another keeper may do better.
struct TransientKeeperError: Error, Hashable {
    let reason: String
}
