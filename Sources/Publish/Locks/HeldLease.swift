// Tells the holder of a lease when to renew it, and whether it still holds it.

/// This is the holder's view of one lease. Times come from the holder's monotonic clock, from any origin, and never
/// from the server's. A confirmation counts from when its request was sent.
struct HeldLease: Sendable {
    private let times: LeaseTimes
    /// When the last successful request was sent.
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

    /// A renewal got no answer, so the lease may or may not hold.
    mutating func unanswered(at now: Duration) { next = now + times.renewalAgain }

    /// The server says that another client holds the lock, or that it knows no such lease.
    mutating func lost() { isLost = true }

    /// Whether the lease was confirmed so recently that there is no need to ask.
    func isSure(at now: Duration) -> Bool { !isLost && now - confirmed < times.sure }
}
