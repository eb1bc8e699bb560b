// Counts the outcomes of a node's stage requests and the durations of its stages, for its metrics.
package import BuildRecords
import MeshProtocol
import Synchronization

package final class WorkCounts: Sendable {
    package struct Values: Sendable {
        /// The number of requests by outcome.
        package var ends: [String: Int] = ["made": 0, "failed": 0, "refused": 0, "stopped": 0]
        /// The durations of the stages that were built here.
        package var durations = Histogram(bounds: [0.1, 0.5, 1, 5, 15, 60, 300, 900, .infinity])
    }

    private let state = Mutex(Values())

    package var values: Values { state.withLock { $0 } }

    /// A stage that was built here must be reported with `made(in:)`, too.
    func note(_ outcome: StageOutcome) {
        let end =
            switch outcome {
            case .made: "made"
            case .failed, .outOfMemory, .unsupplied: "failed"
            case .refused, .lacksCache: "refused"
            case .stopped, .recalled: "stopped"
            }
        state.withLock { $0.ends[end, default: 0] += 1 }
    }

    func made(in duration: Duration) { state.withLock { $0.durations.observe(duration) } }
}
