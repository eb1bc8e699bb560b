// What the holder of a lease knows of it: when to renew it, and whether it is still his.

/// Moments are counted from any one start, by a clock that never goes back: the server's clock is not asked.
struct HeldLease: Sendable {
    private let times: LeaseTimes
    /// When the last good answer was asked for.
    private var confirmed: Duration
    private var next: Duration
    private(set) var isLost = false

    init(askedAt asked: Duration, _ times: LeaseTimes) {
        self.times = times
        confirmed = asked
        next = asked + times.renewal
    }

    /// When to renew; nil when there is nothing left to renew.
    var renewal: Duration? { isLost ? nil : next }

    /// A renewal succeeded. Since only the holder's own uuid can, nobody else had the lock meanwhile, even when the lease
    /// had run out.
    mutating func renewed(askedAt asked: Duration) {
        confirmed = max(confirmed, asked)
        next = max(next, asked + times.renewal)
    }

    /// Nobody answered: the lease may hold or not.
    mutating func unanswered(at now: Duration) { next = now + times.renewalAgain }

    /// Somebody else has it, or nobody knows of it.
    mutating func lost() { isLost = true }

    /// It was his a moment ago: there is no need to ask.
    func isSure(at now: Duration) -> Bool { !isLost && now - confirmed < times.sure }
}
