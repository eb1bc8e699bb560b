// Sets the intervals and timeouts for taking and renewing leases.

/// The times that affect other clients are werf's (Publishing.md#leases). The others are weft's own timeouts.
package struct LeaseTimes: Sendable {
    /// Between tries for a lock that somebody holds. weft holds one for a moment only, so the first pause is short, and
    /// each is twice the last one, up to werf's.
    package var firstPause = Duration.milliseconds(250)
    package var longestPause = Duration.seconds(2)
    package var renewal = Duration.seconds(3)
    /// The pause before an unanswered renewal is retried.
    package var renewalAgain = Duration.seconds(1)
    /// How long a confirmed lease is trusted without asking. It lasts for 10 s, but werf's server forgets all leases
    /// when it restarts, so a holder that is about to publish asks again.
    package var sure = Duration.seconds(1)
    /// The timeout for acquiring a lock from a server that does not answer.
    package var patience = Duration.seconds(60)
    /// The timeout for a request that is under way when the build is stopped.
    package var patienceWhenStopped = Duration.seconds(4)
    /// The pause between writing a client ID and checking which one is the oldest (Publishing.md#client-id).
    package var clientIDPause = Duration.seconds(2)
    /// The clock that `patience` is measured by.
    var now: @Sendable () -> ContinuousClock.Instant = { .now }

    package init() {}
}
