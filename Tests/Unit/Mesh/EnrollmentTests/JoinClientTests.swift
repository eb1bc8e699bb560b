// A joining host shows its token only to a node of the CA that the token pins.
import CommandSupport
import Foundation
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PKI
import PeerConnections
import Synchronization
import TLS
import TestSupport
import Testing
import Transport

@testable import Enrollment

@Suite(.tags(.io)) struct `The secret of a token` {
    /// Claims to have a CA, whatever it is asked for.
    private final class Server: HTTPService {
        let claimed: MeshAuthority
        let paths = Mutex<[String]>([])

        init(claiming claimed: MeshAuthority) { self.claimed = claimed }

        func answer(_ request: ServedRequest) async -> ServedResponse {
            paths.withLock { $0.append(String(request.path)) }
            _ = try? await request.body.bytes(atMost: JoinPath.requestBytesMax)
            let body = try? JSONEncoder().encode(AuthorityResponse(authority: claimed.certificate.pem, caller: ""))
            return ServedResponse(HTTPResponse(status: .ok), body: .bytes(Array(body ?? Data())))
        }
    }

    private let pinned: MeshAuthority
    private let other: MeshAuthority

    init() throws {
        pinned = try MeshAuthority.create(name: "mesh", now: Clock.seconds)
        other = try MeshAuthority.create(name: "mesh", now: Clock.seconds)
    }

    /// The error of a join at such a server, and the paths that it was asked for.
    private func join(
        signedBy signer: MeshAuthority, claiming claimed: MeshAuthority, certifiedFor address: String = "127.0.0.1"
    ) async throws -> (error: String, paths: [String]) {
        let key = NodeKey()
        let subject = try CertificateSubject(name: "a", role: .node, addresses: [HostAddress(address)])
        let issued = try signer.issue(subject, to: key.publicKey, seconds: 3_600, now: Clock.seconds)
        let identity = TLSSettings.Identity(certificates: Array(issued.pem.utf8), key: Array(try key.pem().utf8))
        let tls = TLSSettings.peers(.server, identity: identity, authorities: Array(signer.certificate.pem.utf8))
        let server = Server(claiming: claimed)
        let listener = try await Listener.bind(
            address: "127.0.0.1", port: 0, tls: CurrentTLSContext(tls.acceptingTokens(true)),
            service: VersionGate(before: server, of: "a", noting: IncompatibleHosts(), nil),
            limits: .peers, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let token = JoinToken(role: .client, fingerprint: pinned.certificate.fingerprint)
        var text = ""
        do {
            let client = try await JoinClient(PeerAddress(host: "127.0.0.1", port: listener.port), token)
            _ = try await client.enroll(name: "ann", isNameFixed: true, address: nil)
        } catch { text = "\(error)" }
        await listener.drain(within: .zero)
        return (text, server.paths.withLock { $0 })
    }

    @Test func `goes to a node of the pinned CA`() async throws {
        #expect(try await join(signedBy: pinned, claiming: pinned).paths == [JoinPath.authority, JoinPath.enroll])
    }

    @Test func `does not go to a node with another CA`() async throws {
        let (error, paths) = try await join(signedBy: other, claiming: other)
        #expect(error.contains("not the one that the token pins") && paths == [JoinPath.authority])
    }

    @Test func `does not go to a node that only shows the pinned CA`() async throws {
        let (error, paths) = try await join(signedBy: other, claiming: pinned)
        #expect(error.contains("certificate") && paths == [JoinPath.authority])
    }

    @Test func `does not go to a node whose certificate is for another address`() async throws {
        let (error, paths) = try await join(signedBy: pinned, claiming: pinned, certifiedFor: "127.0.0.2")
        #expect(error.contains("for another name") && paths == [JoinPath.authority])
    }
}
