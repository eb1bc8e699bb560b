// The steps that a node has used since its start.
import BlobStore
package import Digests
import Synchronization

/// The store has only a hash of a step's partition and key, and a peer needs both to check its signature.
package final class RecentSteps: Sendable {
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
