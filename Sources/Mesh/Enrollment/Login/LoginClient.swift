// The job's side of a login: it verifies a node against the CA's fingerprint and revocations, and only then sends the token.

import CommandSupport
import Digests
import MeshAccess
import NodeState
import OIDC
package import PKI
import Settings
import TLS
import Tasks
import Transport

package struct LoginClient: Sendable {
    package struct Login: Sendable {
        package let issued: IssuedCertificate
        /// Made in this process.
        package let key: NodeKey
        package let authority: AuthorityCertificate
        package let builder: LoginBuilder?
    }

    /// After each round in which no node has answered. A load balancer needs seconds to drop a lost node.
    private static let pauses: [Duration] = [.milliseconds(200), .seconds(1), .seconds(2), .seconds(4), .seconds(8)]
    /// No round starts later.
    private static let retryTime = Duration.seconds(40)
    /// Until the next node is asked, too.
    private static let hedgeDelay = Duration.seconds(1)

    private let fingerprint: String
    private let nodes: [Endpoint]
    private let source: TokenSource

    package init(_ environment: [String: String]) throws {
        fingerprint = (environment[MeshIdentity.authorityVariable] ?? "").filter { !$0.isWhitespace }
        guard Hexadecimal.isText(fingerprint, count: 64) else {
            throw UsageError(
                "to log in, set $\(MeshIdentity.authorityVariable) to the fingerprint of the mesh's CA: the 64 digits that "
                    + "`weft ca show /etc/weft/authority.pem` prints on a node")
        }
        nodes = try ClientOverrides.join(environment)
        guard !nodes.isEmpty else {
            throw UsageError(
                "to log in, set $WEFT_MESH_JOIN to the nodes that have `login`, as in weft.example.com:5090")
        }
        source = TokenSource(environment)
    }

    /// Also makes the login this process's identity.
    package func logIn() async throws -> Login {
        let login = try await exchange(try await source.token(audience: fingerprint))
        try MeshIdentity(certificate: login.issued.pem, key: try login.key.pem(), join: nodes.map(\.description))
            .adopt()
        return login
    }

    private func exchange(_ token: String) async throws -> Login {
        let deadline = ContinuousClock.now + Self.retryTime
        var pauses = Self.pauses[...]
        while true {
            let (login, failures) = try await firstAnswer(of: nodes, alone: Self.hedgeDelay) {
                try await exchange(token, at: PeerAddress(host: $0.host, port: $0.port))
            }
            if let login { return login }
            if let refusal = failures.first(where: { $0 is UsageError }) {
                throw UsageError("cannot log in at \(refusal)")
            }
            guard let pause = pauses.popFirst(), .now < deadline else {
                throw UsageError(
                    "cannot log in at any node of $WEFT_MESH_JOIN:" + failures.map { "\n  \($0)" }.joined())
            }
            try await Task.sleep(for: pause)
        }
    }

    /// Throws `UsageError` where a retry is of no use.
    private func exchange(_ token: String, at node: PeerAddress) async throws -> Login {
        let authority = try await authority(at: node)
        let key = NodeKey()
        let signed = try CertificateRequest(CertificateSubject(name: "job", role: .client), key: key)
        let others = nodes.map { PeerAddress(host: $0.host, port: $0.port) }.filter { $0 != node }
        // The token takes the connection that was checked: another one could reach another node.
        let response: LoginResponse = try await Self.withConnection(to: node, trusting: authority) { connection in
            try await NodeCheck(of: connection.certificate ?? [], authority)
                .require(of: node, on: connection, asking: others)
            return try await JoinTransport.post(
                LoginRequest(token: token, request: Hexadecimal.text(signed.der)), on: connection, JoinPath.login,
                failure: "\(node)")
        }
        let subject = try CertificateFile(pem: response.certificate, what: "the new certificate").leaf.subject
        let issued = try MeshAuthority.received(pem: response.certificate, for: subject, key: key, by: authority)
        return Login(issued: issued, key: key, authority: authority, builder: response.builder)
    }

    private func authority(at node: PeerAddress) async throws -> AuthorityCertificate {
        let found: AuthorityResponse = try await Self.withConnection(to: node, trusting: nil) {
            try await JoinTransport.post(
                AuthorityQuery(fingerprint: fingerprint), on: $0, JoinPath.loginAuthority, failure: "\(node)")
        }
        guard let authority = found.certificate(pinnedBy: fingerprint) else {
            throw UsageError(
                "\(node): its CA is not that of $\(MeshIdentity.authorityVariable). The token was not sent")
        }
        return authority
    }

    /// The address may be that of a load balancer, so any node of the CA will do.
    private static func withConnection<Value>(
        to node: PeerAddress, trusting authority: AuthorityCertificate?, _ body: (PeerConnection) async throws -> Value
    ) async throws -> Value {
        let unconfigured = TransientError("\(node): it has no `login` in its config or policy, or lacks the CA key")
        do {
            let connection = try await JoinTransport.connect(to: node, named: .unnamed, trusting: authority)
            defer { connection.close() }
            return try await body(connection)
        } catch TransportFailure.tls(.noCommonProtocol), TransportFailure.tls(.refusedByPeer) {
            throw unconfigured
        } catch let failure as TransportFailure {
            throw TransientError("\(node): \(failure)")
        } catch let mismatch as TransientNodeError {
            throw UsageError("\(node): \(mismatch)")
        } catch let refusal as UsageError where "\(refusal)".hasSuffix(JoinService.unknownPathText) {
            throw unconfigured
        }
    }
}
