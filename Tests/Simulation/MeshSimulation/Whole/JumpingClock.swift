// A clock that can jump ahead of all others.
import Synchronization

package struct JumpingClock: Clock {
    package typealias Instant = SimulatedClock.Instant

    private final class Ahead: Sendable {
        let by = Mutex(Duration.zero)
    }

    package let source: SimulatedClock
    private let ahead = Ahead()

    package init(source: SimulatedClock) { self.source = source }

    package func jump(by duration: Duration) { ahead.by.withLock { $0 += duration } }

    package var now: Instant { source.now.advanced(by: ahead.by.withLock { $0 }) }
    package var minimumResolution: Duration { source.minimumResolution }

    package func sleep(until deadline: Instant, tolerance: Duration?) async throws {
        try await source.sleep(until: deadline.advanced(by: .zero - ahead.by.withLock { $0 }), tolerance: tolerance)
    }
}
