// A node that takes no more orders: for a while, as an administrator says, or because it ends.
import Logging
import NodeState
package import RPC
import Synchronization
import Transport

extension NodeHost {
    package func drain(_ reason: String, for peer: PeerIdentity) async throws {
        try requireRight(peer)
        drain("\(reason) (\(peer.name))")
        // A node whose disk has failed can still be drained.
        do { try DrainFile(in: store).create() } catch {
            logger.warning("the drain will end at the next restart", metadata: ["reason": "\(error)"])
        }
    }

    /// Called before the node accepts requests.
    package func restoreDrain() {
        guard DrainFile(in: store).exists else { return }
        drain("it was drained before its start: `weft mesh drain \(facts.name) --undo` ends that")
    }

    package func resume(_ reason: String, for peer: PeerIdentity) async throws {
        try requireRight(peer)
        let isResumed = try isDraining.withLock { isDraining in
            guard !isEnding.withLock({ $0 }) else { return false }
            guard isDraining else { return true }
            do { try DrainFile(in: store).remove() } catch {
                throw CallError.refused(peer: facts.name, reason: "it cannot end its drain: \(error)")
            }
            logger.notice("accepting work again", metadata: ["peer": "\(peer.name)", "reason": "\(reason)"])
            isDraining = false
            admission.open()
            surroundings.draining(false)
            return true
        }
        guard isResumed else { throw CallError.refused(peer: facts.name, reason: "it is shutting down") }
    }

    private func requireRight(_ peer: PeerIdentity) throws {
        guard surroundings.mayAdminister(peer) else {
            surroundings.refusals.note(.rights, of: peer.name, "drain request from a non-administrator")
            throw CallError.refused(
                peer: facts.name,
                reason: "permission denied: \(peer.name) is not in `administrators` in the config of \(facts.name)")
        }
    }

    /// Takes nothing new from now on.
    private func drain(_ reason: String) {
        isDraining.withLock { isDraining in
            guard !isDraining else { return }
            logger.notice("drains", metadata: ["reason": "\(reason)"])
            isDraining = true
            admission.close()
            surroundings.draining(true)
        }
    }

    /// Takes nothing new any more, whoever asks.
    package func end(_ reason: String) {
        isEnding.withLock { $0 = true }
        drain(reason)
    }
}
