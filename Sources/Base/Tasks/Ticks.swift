// Paces periodic work so that an idle process wakes once for all of it.

package enum Ticks {
    private static let origin = ContinuousClock.now

    /// Sleeps until the next multiple of `interval`, so the first sleep is shorter. False when the task is cancelled.
    package static func next(_ interval: Duration) async -> Bool {
        let count = origin.duration(to: .now).nanoseconds / interval.nanoseconds + 1
        return (try? await Task.sleep(until: origin + interval * count)) != nil
    }
}
