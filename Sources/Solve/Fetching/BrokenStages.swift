// Published stages that turned out to be of no use to a build: whoever can write to the repo marks them as rejected.
package import Digests
import Synchronization

package final class BrokenStages: Sendable {
    private let found = Mutex<[StageID: String]>([:])

    package init() {}

    package func note(_ stage: StageID, reason: String) { found.withLock { $0[stage] = $0[stage] ?? reason } }

    /// Each stage with the reason, as a sentence; none of them is given a second time.
    package func take() -> [StageID: String] {
        found.withLock { found in
            defer { found = [:] }
            return found
        }
    }
}
