// Cleans up after a killed node without starting one.
import BlobStore
import Executor
package import Logging
import Reports
package import Settings
import SystemPackage

package enum NodeReaping {
    /// Ends the steps of every dead weft process on the node's store, and removes their state.
    package static func run(_ settings: NodeSettings, _ logger: Logger) throws {
        let store = try Store(root: FilePath(settings.store)) { logger.info("\($0)") }
        defer { try? store.close() }
        try RuntimeState.reapDead(of: store) { event in
            switch event {
            case .warning(let text): logger.warning("\(text)")
            case .detail(let text): logger.notice("\(text)")
            default: break
            }
        }
    }
}
