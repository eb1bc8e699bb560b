// Commands retry while the voters are unavailable, and report a long wait once.
import CommandSupport
package import LedgerRPC
import Ledgers

extension LedgerVoters {
    /// A shorter wait is not reported: voters that have just started need a few seconds to elect a leader.
    private static let quietWait = Duration.seconds(5)

    /// Asks at least once, and again after each `pause` until `end`.
    package func patiently<Value>(
        until end: ContinuousClock.Instant, pause: Duration, _ ask: (LedgerVoters) async throws -> Value
    ) async throws -> Value {
        let start = ContinuousClock.now
        var isReported = false
        while true {
            do {
                return try await ask(self)
            } catch LedgerError.unavailable(let reason) where .now < end {
                if !isReported, start.duration(to: .now) >= Self.quietWait {
                    Failure.note("waiting for the voters: \(reason)")
                    isReported = true
                }
                try await Task.sleep(for: pause)
            }
        }
    }
}
