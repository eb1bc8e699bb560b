// Decides when to ask again for a lock that was not granted.

/// Retries back off exponentially. They go on for as long as another client holds the lock, and time out only when the
/// server does not answer. Times are measured from any fixed origin.
struct LockTries: Sendable {
    enum Answer: Hashable, Sendable {
        case heldByOther
        case silence
    }

    private let times: LeaseTimes
    private var last: Answer?
    private var pause: Duration
    private var silentSince: Duration?

    init(_ times: LeaseTimes) {
        self.times = times
        pause = times.firstPause
    }

    /// Returns the pause before the next try, or nil after the timeout. `isNew`: the previous try ended differently.
    mutating func next(after answer: Answer, at now: Duration) -> (pause: Duration, isNew: Bool)? {
        let isNew = answer != last
        last = answer
        if isNew { pause = times.firstPause }
        silentSince = answer == .silence ? silentSince ?? now : nil
        if let silentSince, now - silentSince >= times.patience { return nil }
        defer { pause = min(pause * 2, times.longestPause) }
        return (pause, isNew)
    }
}
