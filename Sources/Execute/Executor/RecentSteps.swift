// Records the steps that a node has used since its start.
import BlobStore
package import Digests
import Synchronization

/// `RecentSteps` keeps the partition and key of a bounded number of steps for a handover. The store has only a hash of
/// the two, and a peer needs both to check a signature.
package final class RecentSteps: Sendable {
    /// `Step` identifies a record by its key and its partition.
    package struct Step: Hashable, Sendable {
        package let key: StageDigest
        package let partition: String
    }

    private let state = Mutex((useCount: 0, lastUses: BoundedCache<Step, Int>(capacity: 32_768)))

    package init() {}

    package var latestFirst: [Step] { state.withLock { $0.lastUses.entries }.sorted { $0.value > $1.value }.map(\.key) }

    package func note(_ key: StageDigest, of partition: String) {
        state.withLock { state in
            state.useCount += 1
            state.lastUses[Step(key: key, partition: partition)] = state.useCount
        }
    }
}
