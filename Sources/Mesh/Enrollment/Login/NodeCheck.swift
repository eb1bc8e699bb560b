// Decides whether a job may send its token to the node at the other end of a connection.
import Digests
import FoundationEssentials
import NodeState
import PKI
import TLS
import Tasks
import Transport

/// A revoked node still has a certificate that TLS accepts. It cannot sign with the CA key, and no other node vouches for
/// its certificate. One that has the key may not know that it is revoked, so the job's other nodes are asked too.
struct NodeCheck: Sendable {
    /// How long the other nodes have to object. One that is down must not stop the login.
    private static let objectionTime = Duration.seconds(2)

    private let certificate: [UInt8]
    private let authority: AuthorityCertificate
    private let nonce = UUID().uuidString

    /// - Parameter certificate: DER, as the node has presented it.
    init(of certificate: [UInt8], _ authority: AuthorityCertificate) {
        self.certificate = certificate
        self.authority = authority
    }

    private var query: StandingQuery { StandingQuery(certificate: Hexadecimal.text(certificate), nonce: nonce) }

    /// Throws `TransientError`, because a load balancer may lead to another node next time.
    func require(of node: PeerAddress, on connection: PeerConnection, asking others: [PeerAddress]) async throws {
        async let objections = mapBounded(others, atOnce: max(others.count, 1)) { await isRevoked(at: $0) }
        let own = verified(
            try await JoinTransport.post(query, on: connection, JoinPath.loginStanding, failure: "\(node)"))
        let isObjected = try await objections.contains(true)
        if own == .revoked || isObjected { throw TransientError("\(node): it is revoked. The token was not sent") }
        guard own == .own else {
            throw TransientError("\(node): it did not prove that it has the CA key. The token was not sent")
        }
    }

    private func isRevoked(at other: PeerAddress) async -> Bool {
        let response: StandingResponse? = try? await Deadline.within(Self.objectionTime, otherwise: CancellationError())
        {
            try await JoinTransport.post(
                query, to: other, named: .unnamed, JoinPath.loginStanding, trusting: authority, failure: "\(other)",
                timeout: Self.objectionTime)
        }
        return response.flatMap(verified) == .revoked
    }

    /// Nil unless the CA has signed it for this certificate and this check.
    private func verified(_ response: StandingResponse) -> NodeStanding? {
        let signature = Hexadecimal.bytes(response.signature) ?? []
        return response.standing.isSigned(signature, of: certificate, nonce: nonce, by: authority)
            ? response.standing : nil
    }
}
