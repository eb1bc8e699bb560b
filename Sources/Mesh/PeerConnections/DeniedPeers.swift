// Who is denied: as this host's own file says, and as the lists that the mesh's authority signed, whoever brought them.
import CommandSupport
package import Logging
import NodeState
package import PKI
import Synchronization
package import SystemPackage

package final class DeniedPeers: DeniedNodes {
    /// Where a node or client keeps the lists of its mesh for the next start.
    package static let memoryName = "denied-by-mesh"

    private struct State {
        /// Of this host's file, where nobody has signed it: it counts here, whatever the mesh says.
        var own = DenyList()
        var signed = Revocations()
        /// Whom either denies.
        var all = DenyList()
        var listeners: [@Sendable () -> Void] = []
    }

    private let authority: AuthorityCertificate
    private let memory: FilePath?
    private let logger: Logger
    private let state = Mutex(State())
    /// Held while lists are merged and saved, so that handshakes don't wait for that.
    private let merging = Mutex(())

    /// - Parameter memory: where the lists of the mesh lie for the next start; nil: nowhere.
    package init(_ authority: AuthorityCertificate, memory: FilePath?, logger: Logger) {
        self.authority = authority
        self.memory = memory
        self.logger = logger
        guard let memory else { return }
        let texts = [memory, Self.earlier(memory)].compactMap {
            try? CertificateFiles.readIfPresent($0, atMost: Revocations.bytesMax)
        }
        state.withLock { state in for text in texts { state.signed.merge(text, by: authority) } }
        changed()
    }

    /// weft 0.4.0 and earlier kept all lists but the newest in this file. The next `save` removes it.
    private static func earlier(_ memory: FilePath) -> FilePath { FilePath(memory.string + ".earlier") }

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
    package var newest: SignedDenyList? { signed.newest }

    /// What holds for the whole mesh.
    package var signed: Revocations { state.withLock { $0.signed } }

    /// Merges lists that the authority signed; false when they bring nothing new.
    @discardableResult
    package func take(_ text: String) -> Bool {
        let merged = merging.withLock { _ -> Revocations? in
            var merged = signed
            guard merged.merge(text, by: authority) else { return nil }
            state.withLock { [merged] in $0.signed = merged }
            do { try save(merged) } catch {
                logger.warning("failed to save the revocation list", metadata: ["reason": "\(error)"])
            }
            return merged
        }
        guard let merged else { return false }
        logger.notice(
            "revocation list updated",
            metadata: ["count": "\(merged.current.count)", "number": "\(merged.newest?.number ?? 0)"])
        changed()
        return true
    }

    private func save(_ merged: Revocations) throws {
        guard let memory else { return }
        try CertificateFiles.write(merged.text, to: memory, isSecret: false, replaces: true)
        CertificateFiles.remove(Self.earlier(memory))
    }

    private func changed() {
        let listeners = state.withLock { state in
            state.all = state.own.joined(with: state.signed.current)
            return state.listeners
        }
        for listener in listeners { listener() }
    }

    // MARK: Peers

    package var current: DenyList { state.withLock { $0.all } }

    /// Why a certificate (DER) is refused; nil when it is not.
    package func refusal(of certificate: [UInt8]) -> String? {
        guard let peer = try? CertifiedPeer(der: certificate) else { return "not a mesh certificate" }
        if peer.subject.job != nil, peer.validity(at: Clock.seconds) == .expired {
            return "the login of \(peer.name) expired at \(Clock.text(peer.notAfter)): raise `lifetime` in its rule"
        }
        return current.isDenied(peer).map { "\(peer.name) is revoked: \($0)" }
    }
}
