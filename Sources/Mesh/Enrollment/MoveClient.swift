// A node's side of an address change: it asks the first node where it is seen, and for a certificate for that address.
import CommandSupport
import Digests
package import NodeState
package import PKI
import PeerConnections
import TLS
import Transport

/// Its calls throw `TransientError` for what may pass.
package struct MoveClient: Sendable {
    /// Short, since the host may be between two networks, and the caller tries again.
    private static let timeout = Duration.seconds(4)

    private let first: PeerAddress
    private let authority: AuthorityCertificate

    package init(_ first: PeerAddress, _ authority: AuthorityCertificate) {
        self.first = first
        self.authority = authority
    }

    /// This host's address, as the first node sees it.
    package func ownAddress() async throws -> HostAddress {
        let found: AuthorityResponse = try await post(
            AuthorityQuery(fingerprint: authority.fingerprint), JoinPath.authority)
        return try HostAddress(caller: found.caller)
    }

    /// Replaces the pair in `files` by one for `address`.
    package func certify(_ address: HostAddress, in files: PeerFiles) async throws {
        let old = try files.readPair()
        let peer = old.certificate.leaf
        let subject = try CertificateSubject(name: peer.name, role: .node, classes: peer.classes, addresses: [address])
        let key = NodeKey()
        let signed = try CertificateRequest(subject, key: key)
        let request = MoveRequest(request: Hexadecimal.text(signed.der), previous: try .init(old, signing: signed))
        let response: MoveResponse = try await post(request, JoinPath.move)
        try files.renew(
            MeshAuthority.received(pem: response.certificate, for: subject, key: key, by: authority), key: key)
    }

    private func post<Value: Decodable>(_ message: some Encodable, _ path: String) async throws -> Value {
        do {
            return try await JoinTransport.post(
                message, to: first, named: first.tlsName, path, trusting: authority, failure: "\(first) refuses",
                timeout: Self.timeout)
        } catch TransportFailure.tls(.noCommonProtocol), TransportFailure.tls(.refusedByPeer) {
            throw UsageError("\(first), the first address of `peers.join`, accepts no joins")
        } catch let failure as TransportFailure {
            throw TransientError("cannot reach the first node, \(first): \(failure)")
        } catch let mismatch as TransientNodeError {
            throw TransientError("\(mismatch)")
        }
    }
}
