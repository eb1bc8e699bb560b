// Published stages that turned out to be of no use to a build: whoever can write to the repo marks them as rejected.
package import Digests
import Synchronization

/// A stage of a local repo that has lost a document or a layer since the build found or published it.
package struct MissingStage: Error, CustomStringConvertible {
    package let description: String

    package init(_ stage: StageID, in store: String) {
        description = "the stage \(stage) is missing from \(store): build again"
    }
}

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
