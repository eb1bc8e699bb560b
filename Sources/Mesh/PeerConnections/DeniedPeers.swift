// Who is denied: as this host's own file says, and as the newest list that the mesh's authority signed, whoever brought it.
package import Logging
import NodeState
package import PKI
import Synchronization
package import SystemPackage

package final class DeniedPeers: DeniedNodes {
    /// Where a node or client keeps the newest list of its mesh for the next start.
    package static let memoryName = "denied-by-mesh"

    private struct State {
        /// Of this host's file, where nobody has signed it: it counts here, whatever the mesh says.
        var own = DenyList()
        var signed: SignedDenyList?
        /// Whom either denies.
        var all = DenyList()
        var listeners: [@Sendable () -> Void] = []
    }

    private let authority: AuthorityCertificate
    private let memory: FilePath?
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameter memory: where the newest list of the mesh lies for the next start; nil: nowhere.
    package init(_ authority: AuthorityCertificate, memory: FilePath?, logger: Logger) {
        (self.authority, self.memory, self.logger) = (authority, memory, logger)
        if let memory, let text = try? CertificateFiles.readIfPresent(memory) { take(text) }
    }

    /// Calls `listener` after each change; it returns soon.
    package func hear(_ listener: @escaping @Sendable () -> Void) { state.withLock { $0.listeners.append(listener) } }

    // MARK: Lists

    /// Takes this host's own file in place of what it said before. One that the authority signed is a list of the mesh like any
    /// other, and may be older than what is known.
    package func read(_ text: String, from file: String) throws(AuthorityError) {
        let isOfMesh = SignedDenyList(text, by: authority) != nil
        let own = isOfMesh ? DenyList() : try DenyList(text, file: file)
        let isNews = state.withLock { state in
            guard state.own != own else { return false }
            state.own = own
            return true
        }
        if isNews { changed() }
        if isOfMesh { take(text) }
    }

    /// The newest list of the mesh that is known here.
    package var newest: SignedDenyList? { state.withLock { $0.signed } }

    /// Takes a list that the authority signed, if it is newer than the one that is known.
    @discardableResult
    package func take(_ text: String) -> Bool {
        guard let list = SignedDenyList(text, by: authority) else { return false }
        let isNews = state.withLock { state in
            guard list.number > state.signed?.number ?? 0 else { return false }
            state.signed = list
            return true
        }
        guard isNews else { return false }
        do {
            if let memory { try CertificateFiles.write(text, to: memory, isSecret: false, replaces: true) }
        } catch { logger.warning("failed to save the revocation list", metadata: ["reason": "\(error)"]) }
        logger.notice(
            "revocation list updated", metadata: ["count": "\(list.list.count)", "number": "\(list.number)"])
        changed()
        return true
    }

    private func changed() {
        let listeners = state.withLock { state in
            state.all = state.own.joined(with: state.signed?.list ?? DenyList())
            return state.listeners
        }
        for listener in listeners { listener() }
    }

    // MARK: Peers

    package var current: DenyList { state.withLock { $0.all } }

    /// Why a certificate (DER) is refused; nil when it is not.
    package func refusal(of certificate: [UInt8]) -> String? {
        guard let peer = try? CertifiedPeer(der: certificate) else { return "not a mesh certificate" }
        return current.isDenied(peer).map { "\(peer.name) is revoked: \($0)" }
    }
}
