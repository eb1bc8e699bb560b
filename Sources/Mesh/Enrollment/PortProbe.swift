// Before a node uses its token, the first node connects back to it: a closed port then costs nothing but the attempt.
import CommandSupport
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PKI
import PeerConnections
import Settings
import TLS
import Transport

/// The joining host listens with a certificate of a throwaway CA, so that another server at its address does not pass.
enum PortProbe {
    private static let timeout = Duration.seconds(8)
    private static let certificateSeconds: Int64 = 86_400

    private struct NoRoutes: HTTPService {
        func answer(_ request: ServedRequest) async -> ServedResponse { .text(.notFound, "this node is still joining") }
    }

    private static var logger: Logger {
        var logger = Logger(label: "join")
        logger.logLevel = .error
        return logger
    }

    /// Listens while `body` runs, which gets the throwaway CA's certificate.
    static func listening(
        on endpoints: [Endpoint], as host: HostAddress, _ body: (String) async throws -> ProbeResponse
    ) async throws -> ProbeResponse {
        // Backdated, so that a wrong clock is not reported as a closed port.
        let key = NodeKey()
        let start = Clock.seconds - certificateSeconds / 2
        let authority = try MeshAuthority.create(name: "probe", now: start)
        let issued = try authority.issue(
            CertificateSubject(name: "probe", role: .node, addresses: [host]), to: key.publicKey,
            seconds: certificateSeconds, now: start)
        let identity = TLSSettings.Identity(certificates: Array(issued.pem.utf8), key: Array(try key.pem().utf8))
        let tls = try CurrentTLSContext(
            TLSSettings.peers(.server, identity: identity, authorities: Array(authority.certificate.pem.utf8))
                .acceptingTokens(true))
        let service = VersionGate(before: NoRoutes(), of: "\(host)", noting: IncompatibleHosts(), nil)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for endpoint in endpoints {
                let listener = try await Listener.bind(
                    address: endpoint.host, port: endpoint.port, tls: tls, service: service, limits: .pages,
                    logger: logger)
                group.addTask { await listener.run() }
            }
            return try await body(authority.certificate.pem)
        }
    }

    /// - Parameter isVoter: whether this node is one. A firewall may admit only voters to the ledger's port.
    static func answer(_ request: ProbeRequest, isVoter: Bool) async throws(JoinRejection) -> ProbeResponse {
        let ports = [request.port] + (isVoter ? [request.ledgerPort].compactMap(\.self) : [])
        let settings = TLSSettings(
            side: .client, protocols: [TLSSettings.joinProtocol], identity: nil,
            authorities: Array(request.authority.utf8))
        guard (try? HostAddress(request.host)) != nil, ports.allSatisfy((1...65_535).contains),
            let context = try? TLSContext(settings)
        else { throw JoinRejection(.body, "the address or certificate to connect to is malformed") }
        return await withTaskGroup(of: Int?.self) { group in
            for port in ports {
                group.addTask {
                    let tls = PeerTLS(context: context, name: PeerAddress(host: request.host, port: port).tlsName)
                    let connection = try? await PeerConnection.connect(
                        to: request.host, port: port, tls: tls, deadline: timeout, logger: logger)
                    connection?.close()
                    return connection == nil ? port : nil
                }
            }
            var closed: [Int] = []
            for await case let port? in group { closed.append(port) }
            return ProbeResponse(closed: closed.sorted())
        }
    }
}
