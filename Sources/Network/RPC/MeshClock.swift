// The time that calls live by, on whatever clock the process or the simulation has.

/// Time since the clock was given; never that of the wall.
package struct MeshClock: Sendable {
    package let now: @Sendable () -> Duration
    /// Throws only when the caller is cancelled.
    package let sleep: @Sendable (Duration) async throws -> Void
    /// Sleeps for at most an interval of periodic work. False when the task is cancelled.
    package let tick: @Sendable (Duration) async -> Bool

    /// For `timerMax` on a real clock. Swift's runtime keeps the timer of a cancelled sleep, about 600 bytes, until its
    /// deadline, and each call cancels one: of a day for a stage.
    package static let realTimerMax = Duration.seconds(5)

    /// - Parameters:
    ///   - timerMax: a longer sleep is made of several timers.
    ///   - tick: `Ticks.next` in a daemon; by default each tick is a whole interval.
    package init<Source: Clock>(
        _ clock: Source, timerMax: Duration? = nil, tick: (@Sendable (Duration) async -> Bool)? = nil
    ) where Source.Duration == Duration {
        let start = clock.now
        now = { start.duration(to: clock.now) }
        self.tick = tick ?? { (try? await clock.sleep(for: $0)) != nil }
        sleep = { time in
            let deadline = clock.now.advanced(by: time)
            while let timerMax, clock.now.duration(to: deadline) > timerMax {
                try await clock.sleep(until: clock.now.advanced(by: timerMax), tolerance: nil)
            }
            try await clock.sleep(until: deadline, tolerance: nil)
        }
    }
}
