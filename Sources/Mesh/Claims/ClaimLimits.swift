// Sets how many claims a home keeps, and for how long.

/// The limits bound a home's memory and the time for which a dead holder can block a step.
package struct ClaimLimits: Sendable {
    /// Stages that are claimed or waited for at one home.
    package var claimsMax = 100_000
    /// Requests that wait for one claim.
    package var waitersMax = 10_000
    /// Requests that hold one claim at once: copies, and claims that two homes granted.
    package var holdersMax = 16
    /// Results whose node a home knows.
    package var resultsMax = 10_000
    /// Ended requests that a home keeps in order to ignore their late messages.
    package var endedMax = 100_000
    /// Recent views that a home keeps.
    package var viewsMax = 16
    /// A claim that is not refreshed for so long expires, and so does a waiter that does not ask again.
    package var deadAfter = Duration.seconds(6)
    /// The claim of a recalled step stays with its build for so long, while the next node fetches the inputs.
    package var moveTime = Duration.seconds(15)
    /// A digest's new home grants nothing for so long, so that an existing holder can register first.
    package var settleTime = Duration.seconds(3)
    /// A home forgets the node of a result after so long.
    package var resultTime = Duration.seconds(600)
    /// A longer gap between two events means that this process was paused, so no claim expires because of that gap.
    package var pauseMax = Duration.seconds(2)

    package init() {}
}
