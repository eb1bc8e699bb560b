// How often leases are asked for and renewed, and how long their holders believe in them.

/// werf's times where others feel them (Publishing.md#leases); the rest is this side's patience.
package struct LeaseTimes: Sendable {
    /// Between tries for a lock that somebody holds. weft holds one for a moment only, so the first pause is short, and
    /// each is twice the last one, up to werf's.
    package var firstPause = Duration.milliseconds(250)
    package var longestPause = Duration.seconds(2)
    package var renewal = Duration.seconds(3)
    /// After a renewal that found no answer.
    package var renewalAgain = Duration.seconds(1)
    /// After a good answer. The lease lasts for 10 s, but werf's server forgets all leases when it is started anew: who is
    /// about to publish asks again.
    package var sure = Duration.seconds(1)
    /// Without any answer, before the lock is given up.
    package var patience = Duration.seconds(60)
    /// For the answer to a question that was asked before the build was stopped.
    package var patienceWhenStopped = Duration.seconds(4)
    /// Between the own client id and the look at which one is the oldest (Publishing.md#client-id).
    package var clientIDPause = Duration.seconds(2)
    /// The clock that `patience` is measured by.
    var now: @Sendable () -> ContinuousClock.Instant = { .now }

    package init() {}
}
