// Commands ask voters again while those can't say, and tell once that they wait.
import CommandSupport
package import LedgerRPC
import Ledgers

extension LedgerVoters {
    /// Asks at least once, and again after each `pause` until `end`.
    package func patiently<Value>(
        until end: ContinuousClock.Instant, pause: Duration, _ ask: (LedgerVoters) async throws -> Value
    ) async throws -> Value {
        var isTold = false
        while true {
            do {
                return try await ask(self)
            } catch LedgerError.unavailable(let reason) where .now < end {
                if !isTold { Failure.note("waiting for the voters: \(reason)") }
                isTold = true
                try await Task.sleep(for: pause)
            }
        }
    }
}
