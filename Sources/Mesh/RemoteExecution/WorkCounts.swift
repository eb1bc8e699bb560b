// What became of a node's orders, and how long the stages took that it made: for whoever watches it.
import MeshProtocol
import Synchronization

package final class WorkCounts: Sendable {
    package struct Values: Sendable {
        /// Orders by how they ended: made, failed, refused, stopped.
        package var ends: [String: Int] = ["made": 0, "failed": 0, "refused": 0, "stopped": 0]
        /// Stages that took at most as long as the bound at the same place, and longer than the one before.
        package var counts = [Int](repeating: 0, count: bounds.count)
        /// Of all stages that were made here.
        package var seconds = 0.0

        /// Seconds.
        package static let bounds: [Double] = [0.1, 0.5, 1, 5, 15, 60, 300, 900, .infinity]
    }

    private let state = Mutex(Values())

    init() {}

    package var values: Values { state.withLock { $0 } }

    /// How an order ended; stages that were made here are told with `made`, too.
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

    func made(in duration: Duration) {
        let seconds = duration / .seconds(1)
        state.withLock { values in
            values.seconds += seconds
            if let place = Values.bounds.firstIndex(where: { seconds <= $0 }) { values.counts[place] += 1 }
        }
    }
}
