// Certificates that renew themselves: nodes and clients ask for their next one, and who has the authority's key gives it.
import CommandSupport
package import Logging
package import MeshProtocol
package import NodeState
package import PKI
package import PeerConnections
package import RPC
package import Settings
import SystemPackage
import Tasks

package struct CertificateRenewal {
    /// What came of one look at the own certificate.
    package enum Outcome {
        case notDue
        case renewed(CertifiedPeer, by: String)
        /// Why nobody gave one.
        case failed(String)
    }

    /// Asks one node for the next certificate.
    package typealias Asking = @Sendable (NodePlace, CertificateQuery) async throws -> CertificateAnswer

    private struct Given {
        let issued: IssuedCertificate
        let by: String
    }

    private struct NotGranted: Error {
        let answer: CertificateAnswer
    }

    /// Between two nodes that are asked: any may be silent, and only one may have the key.
    private static let aloneTime = Duration.milliseconds(10)

    private let files: PeerFiles
    private let authority: AuthorityCertificate
    /// Nil without its key.
    private let issuer: MeshAuthority?
    /// Clients that get one, too.
    private let clients: [Principal]
    private let denied: DeniedPeers
    private let logger: Logger
    /// Whether the peer joined with a token: it is renewed like one of `clients`.
    package var isEnrolled: @Sendable (CertifiedPeer) -> Bool = { _ in false }
    /// Hears of each certificate that is granted.
    package var granted: @Sendable (IssuedCertificate) -> Void = { _ in }

    package init(_ tls: TLSFiles, _ denied: DeniedPeers, _ logger: Logger) throws {
        files = PeerFiles(certificate: FilePath(tls.certificate), key: FilePath(tls.key))
        authority = try AuthorityCertificate(file: FilePath(tls.authority))
        issuer = try tls.authorityKey.map {
            try MeshAuthority(certificate: FilePath(tls.authority), key: FilePath($0))
        }
        clients = tls.renews
        self.denied = denied
        self.logger = logger
    }

    // MARK: For others

    package func answer(_ query: CertificateQuery, from peer: PeerIdentity) -> CertificateAnswer {
        guard let issuer else { return .keyless }
        do {
            let old = try CertifiedPeer(der: query.certificate)
            let owner = try PeerIdentity(certificate: query.certificate)
            // A link lasts for months: its owner may have other classes by now.
            guard authority.hasSigned(query.certificate), owner.name == peer.name, owner.role == peer.role else {
                return .refused(reason: "the certificate does not belong to `\(peer.name)`")
            }
            let request = try CertificateRequest(der: query.request)
            let isListed = clients.contains { $0.names(owner) } || isEnrolled(old)
            let decision = RenewalRule.decide(
                request, from: old, proof: query.signature, denied: denied.current, isListed: isListed,
                now: Clock.seconds)
            switch decision {
            case .refuse(let reason): return .refused(reason: reason)
            case .grant(let subject):
                let seconds = old.role == .node ? old.role.lifetime : old.lifetime
                let issued = try issuer.issue(
                    subject, to: request.publicKey, after: old, seconds: seconds, now: Clock.seconds)
                logger.notice(
                    "a certificate was issued",
                    metadata: ["peer": "\(owner.name)", "serial": "\(issued.peer.serial)", "after": "\(old.serial)"])
                granted(issued)
                return .granted(pem: issued.pem)
            }
        } catch { return .refused(reason: "\(error)") }
    }

    // MARK: For oneself

    /// Ends what a killed process began.
    package func settle() throws { try files.settle() }

    package static func asking(over links: PeerLinks) -> Asking {
        { try await links.node(at: $0.address).desk.certificate($1) }
    }

    /// Renews the certificate when two thirds of its time are over. `peers`: who is asked, nearly side by side.
    package func renew(from peers: [NodePlace], _ ask: @escaping Asking) async throws -> Outcome {
        try settle()
        let pair = try files.readPair()
        let file = pair.certificate
        let key = NodeKey()
        guard file.leaf.needsRenewal(Clock.seconds) else { return .notDue }
        let subject = file.leaf.subject
        let request = try CertificateRequest(file.leaf.subject, key: key)
        let query = CertificateQuery(
            request: request.der, certificate: file.leafDER, signature: try request.proof(by: pair.key))
        @Sendable func given(_ answer: CertificateAnswer, by giver: String) throws -> Given {
            guard case .granted(let pem) = answer else { throw NotGranted(answer: answer) }
            return Given(
                issued: try MeshAuthority.received(pem: pem, for: subject, key: key, by: authority), by: giver)
        }
        let own = answer(query, from: try PeerIdentity(certificate: file.leafDER))
        if case .granted = own { return try take(given(own, by: file.leaf.name), key) }
        let (first, failures) = try await firstAnswer(of: peers, alone: Self.aloneTime) { peer in
            try given(await ask(peer, query), by: peer.name)
        }
        if let first { return try take(first, key) }
        let answers = [own] + failures.compactMap { ($0 as? NotGranted)?.answer }
        return .failed(answers.compactMap(\.refusal).last ?? "no node has the CA key (tls.authorityKey)")
    }

    private func take(_ given: Given, _ key: NodeKey) throws -> Outcome {
        try files.renew(given.issued, key: key)
        return .renewed(given.issued.peer, by: given.by)
    }
}

extension CertificateAnswer {
    fileprivate var refusal: String? { if case .refused(let reason) = self { reason } else { nil } }
}
