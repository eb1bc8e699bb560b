// Defines the storage behind the lock API: one host's memory, or the etcd of a mesh's voters.
package import Locks

/// A keeper grants, renews and releases leases. A lease expires when it is not renewed for `LeaseRecord.seconds`. All
/// methods throw `LockFault` when they cannot decide.
package protocol LeaseKeeper: Sendable {
    /// Throws `LockRefusal.shouldWait` while somebody else holds it, and `TransientKeeperError` while it can give none.
    func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle

    /// Throws a `LockRefusal` when the lock is certainly no longer the caller's: werf ends its build then.
    func renew(_ lock: LockID, uuid: String) async throws

    /// What is gone already counts as released.
    func release(_ lock: LockID, uuid: String) async throws
}

/// The keeper cannot grant locks at the moment. The client is told to wait, since werf ends its build at any other
/// answer. It also gets the reason, so that it can try another keeper.
struct TransientKeeperError: Error, Hashable {
    let reason: String
}
