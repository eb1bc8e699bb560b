// Answers an administrator's requests to drain a node and to resume it.
package import RPC
import Transport

extension NodeHost {
    package func drain(_ reason: String, for peer: PeerIdentity) async throws {
        try requireRight(peer)
        drainState.drain("\(reason) (\(peer.name))")
    }

    package func resume(_ reason: String, for peer: PeerIdentity) async throws {
        try requireRight(peer)
        try drainState.resume(reason, for: peer)
    }

    private func requireRight(_ peer: PeerIdentity) throws {
        guard surroundings.mayAdminister(peer) else {
            surroundings.refusals.note(.rights, of: peer.name, "drain request from a non-administrator")
            throw CallError.refused(
                peer: facts.name,
                reason: "permission denied: \(peer.name) is not in `administrators` in the config of \(facts.name)")
        }
    }
}
