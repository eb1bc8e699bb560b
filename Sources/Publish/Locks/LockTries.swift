// When to ask again for a lock that was not given.

/// Moments are counted from any one start.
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

    /// How long to wait before the next try; nil when nobody has answered for too long. Whoever holds the lock may do so
    /// for ever. `isNew`: the try before ended otherwise.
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
