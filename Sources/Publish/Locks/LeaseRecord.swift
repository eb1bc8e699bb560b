// Defines werf's record of one lock, and the rules by which it changes (Publishing.md#leases).

/// werf's servers and ConfigMaps keep one such record per lock, and the property names are werf's JSON keys. Times are
/// Unix seconds by the clock of the process that changes the record.
package struct LeaseRecord: Hashable, Codable, Sendable {
    package struct Waiting: Hashable, Codable, Sendable {
        package var AcquirerId: String
        package var AcquiredAtTimestamp: Int64
        package var ExpireAtTimestamp: Int64
    }

    package var uuid: String
    package var lockName: String
    package var ExpireAtTimestamp: Int64
    package var SharedHoldersCount: Int
    package var IsShared: Bool
    package var QueueMembers: [String: Waiting]?

    /// Seconds that a lease holds after it was taken or renewed.
    package static let seconds: Int64 = 10

    package var handle: LockHandle { LockHandle(uuid: uuid, lockName: lockName) }

    private init(_ name: String, uuid: String, isShared: Bool, _ queue: [String: Waiting]?, now: Int64) {
        self.uuid = uuid
        lockName = name
        ExpireAtTimestamp = now + Self.seconds
        SharedHoldersCount = 1
        IsShared = isShared
        QueueMembers = queue
    }

    /// Returns the new record and the caller's handle, which is nil when the caller has to wait.
    /// - Parameter uuid: a new one, for whoever gets the lock alone or first.
    package static func acquiring(
        _ request: AcquireRequest, _ record: LeaseRecord?, uuid: String, now: Int64
    ) -> (record: LeaseRecord, handle: LockHandle?) {
        let isShared = request.opts?.shared ?? false
        let acquirer = request.opts?.acquirerId ?? ""
        guard var record else {
            let new = LeaseRecord(request.lockName, uuid: uuid, isShared: isShared, [:], now: now)
            return (new, new.handle)
        }
        if now <= record.ExpireAtTimestamp {
            guard isShared, record.IsShared else {
                record.wait(acquirer, now: now)
                return (record, nil)
            }
            record.SharedHoldersCount = min(record.SharedHoldersCount, .max - 1) + 1
            record.ExpireAtTimestamp = now + seconds
            return (record, record.handle)
        }
        record.forgetLost(now: now)
        record.wait(acquirer, now: now)
        guard record.first.map({ $0 == acquirer }) ?? true else { return (record, nil) }
        var queue = record.QueueMembers
        queue?[acquirer] = nil
        // werf leaves the record shared or not, as it was: an exclusive lock taken after a shared one would be no lock.
        let new = LeaseRecord(request.lockName, uuid: uuid, isShared: isShared, queue, now: now)
        return (new, new.handle)
    }

    /// A lease that has run out, and that nobody took, goes on.
    package static func renewing(
        _ handle: LockHandle, _ record: LeaseRecord?, now: Int64
    ) throws(LockRefusal) -> LeaseRecord {
        var record = try held(handle, record)
        record.ExpireAtTimestamp = now + seconds
        return record
    }

    /// Returns nil when the record is to be deleted.
    package static func releasing(
        _ handle: LockHandle, _ record: LeaseRecord?, now: Int64
    ) throws(LockRefusal) -> LeaseRecord? {
        var record = try held(handle, record)
        // Others write the record, too: the count may be any number.
        record.SharedHoldersCount = max(record.SharedHoldersCount, 1) - 1
        record.forgetLost(now: now)
        guard record.SharedHoldersCount <= 0 else { return record }
        guard record.QueueMembers?.isEmpty == false else { return nil }
        // The lease is marked as expired, so that the first of the queue can take it.
        record.ExpireAtTimestamp = now - 1
        return record
    }

    private static func held(_ handle: LockHandle, _ record: LeaseRecord?) throws(LockRefusal) -> LeaseRecord {
        guard let record else { throw .notLeased }
        guard record.uuid == handle.uuid else { throw .leasedByOther }
        return record
    }

    /// A named acquirer keeps its place in the queue while it goes on asking. Others wait without a place.
    private mutating func wait(_ acquirer: String, now: Int64) {
        guard !acquirer.isEmpty else { return }
        let since = QueueMembers?[acquirer]?.AcquiredAtTimestamp ?? now
        QueueMembers = QueueMembers ?? [:]
        QueueMembers?[acquirer] = Waiting(
            AcquirerId: acquirer, AcquiredAtTimestamp: since, ExpireAtTimestamp: now + Self.seconds)
    }

    private mutating func forgetLost(now: Int64) {
        QueueMembers = QueueMembers?.filter { now <= $0.value.ExpireAtTimestamp }
    }

    /// The acquirer that has waited longest. The name breaks a tie, so that all clients agree.
    private var first: String? {
        QueueMembers?.values.min { ($0.AcquiredAtTimestamp, $0.AcquirerId) < ($1.AcquiredAtTimestamp, $1.AcquirerId) }?
            .AcquirerId
    }
}
