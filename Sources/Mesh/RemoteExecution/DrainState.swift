// Decides whether a node accepts new work.
import Logging
import NodeState
import RPC
import Synchronization

/// `DrainState` closes a node's admission while an administrator has drained it or it shuts down, and tells gossip.
/// An administrator's drain survives a restart, and the drain of a shutdown cannot be undone.
package final class DrainState: Sendable {
    private let node: String
    private let file: DrainFile
    private let admission: Admission
    private let changed: @Sendable (_ isDraining: Bool) -> Void
    private let logger: Logger
    private let draining = Mutex(false)
    private let ending = Mutex(false)

    init(
        of node: String, file: DrainFile, admission: Admission, logger: Logger,
        changed: @escaping @Sendable (_ isDraining: Bool) -> Void
    ) {
        self.node = node
        self.file = file
        self.admission = admission
        self.logger = logger
        self.changed = changed
    }

    var isDraining: Bool { draining.withLock { $0 } }

    var isEnding: Bool { ending.withLock { $0 } }

    /// Restores an administrator's drain. It must be called before the node accepts requests.
    package func restore() {
        guard file.exists else { return }
        close("it was drained before its start: `weft mesh drain \(node) --undo` ends that")
    }

    func drain(_ reason: String) {
        close(reason)
        // A node whose disk has failed can still be drained.
        do { try file.create() } catch {
            logger.warning("the drain will end at the next restart", metadata: ["reason": "\(error)"])
        }
    }

    func resume(_ reason: String, for peer: PeerIdentity) throws {
        let isResumed = try draining.withLock { isDraining in
            guard !isEnding else { return false }
            guard isDraining else { return true }
            do { try file.remove() } catch {
                throw CallError.refused(peer: node, reason: "it cannot end its drain: \(error)")
            }
            logger.notice("accepting work again", metadata: ["peer": "\(peer.name)", "reason": "\(reason)"])
            isDraining = false
            admission.open()
            changed(false)
            return true
        }
        guard isResumed else { throw CallError.refused(peer: node, reason: "it is shutting down") }
    }

    /// Refuses new work until the node has stopped.
    package func end(_ reason: String) {
        ending.withLock { $0 = true }
        close(reason)
    }

    private func close(_ reason: String) {
        draining.withLock { isDraining in
            guard !isDraining else { return }
            logger.notice("drains", metadata: ["reason": "\(reason)"])
            isDraining = true
            admission.close()
            changed(true)
        }
    }
}
