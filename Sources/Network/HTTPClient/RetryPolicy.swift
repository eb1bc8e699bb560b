// The limits, the clock and the randomness with which requests to an API are repeated.

package struct RetryPolicy: Sendable {
    /// Attempts of one request, the first included.
    package var attemptsMax: Int
    /// Longest that one request waits in all because the server said so (429, 503).
    package var waitMax: Duration
    /// A number from 0 up to 1, another at each call.
    let jitter: @Sendable () -> Double
    let sleep: @Sendable (Duration) async throws -> Void

    package init(
        attemptsMax: Int, waitMax: Duration, jitter: @escaping @Sendable () -> Double,
        sleep: @escaping @Sendable (Duration) async throws -> Void
    ) {
        self.attemptsMax = attemptsMax
        self.waitMax = waitMax
        self.jitter = jitter
        self.sleep = sleep
    }
}
