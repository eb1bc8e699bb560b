// A server on loopback that answers by a function, over TLS where it is given.
import HTTPMessages
import HTTPTypes
import Logging
import TLS
import Transport

struct SmallServer: HTTPService {
    typealias Answer = (status: Int, body: [UInt8])

    let function: @Sendable (ServedRequest, [UInt8]) -> Answer

    func answer(_ request: ServedRequest) async -> ServedResponse {
        let body = (try? await request.body.bytes(atMost: 4 << 20)) ?? []
        let (status, answer) = function(request, body)
        return ServedResponse(HTTPResponse(status: .init(code: status)), body: .bytes(answer))
    }

    /// Serves while `body` runs, which gets the port.
    static func run(
        port: Int = 0, tls: CurrentTLSContext? = nil,
        _ function: @escaping @Sendable (ServedRequest, [UInt8]) -> Answer, _ body: (Int) async throws -> Void
    ) async throws {
        let listener = try await Listener.bind(
            address: "127.0.0.1", port: port, tls: tls, service: SmallServer(function: function), limits: .registry,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await listener.run() }
            defer { group.cancelAll() }
            try await body(listener.port)
        }
    }
}
