// The joining host's side: it verifies the node against the token's fingerprint, and only then shows the token.
import CommandSupport
import Digests
package import NodeState
package import PKI
import PeerConnections
package import Settings
import TLS
import Transport

/// A step of a node's setup that may succeed when it is retried.
package struct TransientError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package struct JoinClient {
    /// The keys were made in this process, and have not left it.
    package struct Enrolled {
        package let issued: IssuedCertificate
        package let key: NodeKey
        package let ledgerKeyPEM: String?
        package let response: EnrollResponse
    }

    private let node: PeerAddress
    private let token: JoinToken
    package let authority: AuthorityCertificate
    /// This host's address, as the node says that it saw it.
    package let ownAddress: String

    /// Fetches the CA certificate that the token pins. The token's secret is not sent.
    package init(_ node: PeerAddress, _ token: JoinToken) async throws {
        self.node = node
        self.token = token
        let found: AuthorityResponse = try await Self.post(
            AuthorityQuery(fingerprint: token.fingerprint), to: node, JoinPath.authority, trusting: nil)
        guard let authority = found.certificate(pinnedBy: token.fingerprint) else {
            throw UsageError("cannot join \(node): its CA is not the one that the token pins. The token was not sent")
        }
        self.authority = authority
        ownAddress = found.caller
    }

    /// The ports of a planned node that the first node can't connect to.
    package func closedPorts(of settings: NodeSettings, at host: HostAddress) async throws -> [Int] {
        guard let peers = settings.peers else { return [] }
        let ledger: Endpoint? = if case .voters(_, let voter) = settings.ledger { voter?.listen } else { nil }
        return try await PortProbe.listening(on: [peers.listen, ledger].compactMap(\.self), as: host) { issuer in
            let request = ProbeRequest(
                token: token.text, host: host.description, port: peers.advertise.port, ledgerPort: ledger?.port,
                authority: issuer)
            return try await Self.post(request, to: node, JoinPath.probe, trusting: authority)
        }.closed
    }

    /// - Parameters:
    ///   - address: a node's peer address.
    ///   - previous: of a node that joins again and keeps its name.
    package func enroll(name: String, isNameFixed: Bool, address: String?, previous: PeerPair? = nil) async throws
        -> Enrolled
    {
        let key = NodeKey()
        let subject = try CertificateSubject(name: name, role: token.role.certified)
        let ledger = token.role == .voter ? try LedgerKeyRequest(subject) : nil
        let signed = try CertificateRequest(subject, key: key)
        var request = EnrollRequest(
            token: token.text, request: Hexadecimal.text(signed.der),
            isNameFixed: isNameFixed, address: address, ledgerRequest: ledger.map { Hexadecimal.text($0.der) })
        request.previous = try previous.map { try .init($0, signing: signed) }
        let response: EnrollResponse = try await Self.post(request, to: node, JoinPath.enroll, trusting: authority)
        let granted = try CertificateFile(pem: response.certificate, what: "the new certificate").leaf.subject
        guard granted.role == subject.role, (ledger == nil) == (response.ledger == nil), !response.nodes.isEmpty,
            response.nodes.allSatisfy({ Endpoint($0) != nil })
        else { throw UsageError("cannot join \(node): its response does not match the request") }
        let issued = try MeshAuthority.received(pem: response.certificate, for: granted, key: key, by: authority)
        return Enrolled(issued: issued, key: key, ledgerKeyPEM: ledger?.keyPEM, response: response)
    }

    /// - Parameter authority: nil: the node is not verified.
    private static func post<Value: Decodable>(
        _ message: some Encodable, to node: PeerAddress, _ path: String, trusting authority: AuthorityCertificate?
    ) async throws -> Value {
        do {
            return try await JoinTransport.post(
                message, to: node, named: node.tlsName, path, trusting: authority, failure: "cannot join \(node)")
        } catch let failure as TransportFailure {
            throw TransientError("cannot join \(node): \(explanation(failure))")
        } catch let mismatch as TransientNodeError {
            // A node that starts from its environment retries, since the first node may be upgraded after it.
            throw TransientError("cannot join \(node): \(mismatch)")
        }
    }

    private static func explanation(_ failure: TransportFailure) -> String {
        let advice = "use the address that `weft mesh init` printed"
        switch failure {
        case .tls(.noCommonProtocol), .tls(.refusedByPeer): return "it does not accept join tokens: \(advice)"
        case .tls(.expired), .tls(.notYetValid): return "\(failure)"
        default: return "\(failure); \(advice), and check that its node runs"
        }
    }
}
