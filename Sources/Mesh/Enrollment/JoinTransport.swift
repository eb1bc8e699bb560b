// JSON requests between a node and a host that has no certificate yet.

import CommandSupport
import FoundationEssentials
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PKI
import PeerConnections
import TLS
import Transport

enum JoinTransport {
    private static let timeout = Duration.seconds(15)
    /// Characters of a node's error that are shown.
    private static let shownMax = 1_000

    /// Throws `UsageError` for a refusal, `TransientError` for another status, `TransientNodeError` for a node of another
    /// version, and `TransportFailure`.
    /// - Parameters:
    ///   - authority: nil: the node is not verified. Of its certificates, only those of nodes are valid for a TLS server.
    ///   - failure: the start of an error's text.
    static func post<Value: Decodable>(
        _ message: some Encodable, to node: PeerAddress, named name: TLSPeerName, _ path: String,
        trusting authority: AuthorityCertificate?, failure: String, timeout: Duration = timeout
    ) async throws -> Value {
        let connection = try await connect(to: node, named: name, trusting: authority, timeout: timeout)
        defer { connection.close() }
        return try await post(message, on: connection, path, failure: failure, timeout: timeout)
    }

    /// The caller closes it.
    static func connect(
        to node: PeerAddress, named name: TLSPeerName, trusting authority: AuthorityCertificate?,
        timeout: Duration = timeout
    ) async throws -> PeerConnection {
        var tls = TLSSettings(
            side: .client, protocols: [TLSSettings.joinProtocol], identity: nil,
            authorities: Array((authority?.pem ?? "").utf8))
        tls.verifiesServer = authority != nil
        var logger = Logger(label: "join")
        logger.logLevel = .error
        return try await PeerConnection.connect(
            to: node.host, port: node.port, tls: PeerTLS(context: try TLSContext(tls), name: name),
            deadline: timeout, logger: logger)
    }

    static func post<Value: Decodable>(
        _ message: some Encodable, on connection: PeerConnection, _ path: String, failure: String,
        timeout: Duration = timeout
    ) async throws -> Value {
        let (head, body) = try await connection.request(
            .peer(.post, path), body: Body(Array(try JSONEncoder().encode(message))), deadline: timeout)
        let bytes = try await body.bytes(atMost: JoinPath.responseBytesMax)
        guard head.status == .ok else {
            let text = String(decoding: bytes.filter { (0x20...0x7E).contains($0) }.prefix(shownMax), as: UTF8.self)
            if head.status != .forbidden { throw TransientError("\(failure): \(text)") }
            throw UsageError("\(failure): \(text)")
        }
        guard let value = try? JSONDecoder().decode(Value.self, from: Data(bytes)) else {
            throw UsageError("\(failure): its response is malformed")
        }
        return value
    }

    static func body<Value: Decodable>(of request: ServedRequest) async throws(JoinRejection) -> Value {
        guard let bytes = try? await request.body.bytes(atMost: JoinPath.requestBytesMax),
            let value = try? JSONDecoder().decode(Value.self, from: Data(bytes))
        else { throw JoinRejection(.body, "the join request is malformed, or over \(JoinPath.requestBytesMax) bytes") }
        return value
    }

    static func json(_ value: some Encodable) throws -> ServedResponse {
        ServedResponse(HTTPResponse(status: .ok), body: .bytes(Array(try JSONEncoder().encode(value))))
    }
}
