// Applies the rules of `LockState` to a lock in one server's memory.
import Locks

/// This is one lock with its lease and its queue. All expiry times come from one monotonic clock.
struct HostLock {
    typealias Instant = SuspendingClock.Instant

    private struct Waiting {
        let acquirer: String
        var end: Instant
    }

    private(set) var record: LockRecord?
    private var leaseEnd: Instant
    private var waiting: [Waiting] = []

    static let leaseTime = Duration.seconds(LeaseRecord.seconds)
    /// How long a released lock is kept, for calls that were under way at its release.
    private static let releasedMemory = Duration.seconds(600)
    /// How long an expired lease is kept, for holders whose host slept.
    static let heldMemory = Duration.seconds(24 * 3_600)

    /// A lock that nobody had yet.
    init(now: Instant) { leaseEnd = now }

    /// Restores a lock after a restart. Its holder has one lease time to renew it.
    init(_ record: LockRecord, now: Instant) {
        self.record = record
        leaseEnd = record.holders > 0 ? now + Self.leaseTime : now
    }

    private func state(_ now: Instant) -> LockState {
        LockState(
            record: record, isLeased: now < leaseEnd && (record?.holders ?? 0) > 0, waiting: waiting.map(\.acquirer))
    }

    /// Nil when the caller has to wait.
    mutating func acquire(_ wish: LockWish, uuid: String, now: Instant) -> LockRecord? {
        waiting.removeAll { $0.end <= now }
        keepPlace(of: wish.acquirer, now)
        switch state(now).acquiring(wish, uuid: uuid) {
        case .wait: return nil
        case .take(let next), .join(let next):
            waiting.removeAll { $0.acquirer == wish.acquirer }
            record = next
            leaseEnd = now + Self.leaseTime
            return next
        }
    }

    private mutating func keepPlace(of acquirer: String, _ now: Instant) {
        guard !acquirer.isEmpty else { return }
        if let place = waiting.firstIndex(where: { $0.acquirer == acquirer }) {
            waiting[place].end = now + Self.leaseTime
        } else if waiting.count < LockState.waitingMax {
            waiting.append(Waiting(acquirer: acquirer, end: now + Self.leaseTime))
        }
    }

    mutating func renew(_ uuid: String, now: Instant) throws(LockRefusal) {
        switch try state(now).renewing(uuid) {
        case .prolong, .restore: leaseEnd = now + Self.leaseTime
        case .nothing: break
        }
    }

    mutating func release(_ uuid: String, now: Instant) {
        guard let next = state(now).releasing(uuid) else { return }
        record = next
        if next.holders == 0 { leaseEnd = now }
    }

    /// Whether the lock has been unused for so long that its record can be dropped.
    func isForgotten(_ now: Instant, heldMemory: Duration) -> Bool {
        let memory = (record?.holders ?? 0) > 0 ? heldMemory : Self.releasedMemory
        return leaseEnd + memory <= now && waiting.allSatisfy { $0.end <= now }
    }
}
