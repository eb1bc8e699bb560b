// Decides when an issuer's keys are fetched again.

/// Times are on a monotonic clock.
struct KeyCache {
    /// A key that the issuer has withdrawn is accepted for at most so long.
    private static let freshTime = Duration.seconds(300)
    /// The same while the issuer does not answer.
    private static let staleTime = Duration.seconds(3_600)
    /// Between two fetches: anybody can cause one with an unknown `kid`.
    private static let intervalMin = Duration.seconds(3)
    /// After a failed fetch, logins with a known key do not wait for another for so long.
    private static let backoff = Duration.seconds(60)

    private var fetched: (keys: KeySet, at: Duration)?
    private var attemptedAt: Duration?
    private var hasLastFetchFailed = false

    /// How long to wait before the fetch that this key needs; nil when it needs none.
    func fetchDelay(for keyID: String?, now: Duration) -> Duration? {
        guard let attemptedAt else { return .zero }
        let age = now - attemptedAt
        if has(keyID, now: now), age < (hasLastFetchFailed ? Self.backoff : Self.freshTime) { return nil }
        return max(.zero, Self.intervalMin - age)
    }

    /// - Parameter keys: nil after a failure.
    mutating func record(_ keys: KeySet?, now: Duration) {
        attemptedAt = now
        hasLastFetchFailed = keys == nil
        if let keys { fetched = (keys, now) }
    }

    /// To be called after the fetch, if one was needed.
    func keys(for keyID: String?, now: Duration) throws(LoginRefusal) -> KeySet {
        if let fetched, !hasLastFetchFailed || has(keyID, now: now) { return fetched.keys }
        throw LoginRefusal("the node cannot get the issuer's keys: see its log", isTransient: true)
    }

    private func has(_ keyID: String?, now: Duration) -> Bool {
        fetched.map { now - $0.at < Self.staleTime && !$0.keys.keys(for: keyID).isEmpty } ?? false
    }
}
