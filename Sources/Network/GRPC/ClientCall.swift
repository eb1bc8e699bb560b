// The client's side of one gRPC call on an HTTP/2 connection.
import HTTPMessages
import HTTPTypes
import Tasks
import Transport

final class ClientCall: GRPCClientStream {
    private struct Response {
        let head: HTTPResponse
        let body: Body
        let messages: MessageReader

        /// A call that ends without a message may have its status in the head.
        var status: GRPCStatus? { GRPCStatus(trailers: body.trailers ?? head.headerFields) }
    }

    /// Names, values and 32 for each field, as HTTP/2 counts. Go's server takes 1 MiB.
    static let metadataBytesMax = 768 << 10

    private let request = Body()
    private let response = SharedAnswer<Result<Response, any Error>>()

    private init() {}

    /// `body` does not wait for the response's head: a server may send that only after it has read messages.
    static func run<Value>(
        _ method: String, metadata: GRPCMetadata, on connection: PeerConnection,
        _ body: (any GRPCClientStream) async throws -> Value
    ) async throws -> Value {
        let call = ClientCall()
        let head = try head(method, metadata)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await call.exchange(head, on: connection) }
            let result: Result<Value, any Error>
            do { result = .success(try await body(call)) } catch { result = .failure(error) }
            call.request.fail(CancellationError())
            group.cancelAll()
            try await group.waitForAll()
            try? await call.response.value().get().body.abandon()
            return try result.get()
        }
    }

    private static func head(_ method: String, _ metadata: GRPCMetadata) throws(GRPCStatus) -> HTTPRequest {
        let count = metadata.entries.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count + 32 }
        guard count <= metadataBytesMax else {
            throw GRPCStatus(
                .resourceExhausted, "\(count) bytes of metadata for \(method) exceed the limit of \(metadataBytesMax)")
        }
        var fields: HTTPFields = [.contentType: "application/grpc", .te: "trailers"]
        for (name, value) in metadata.entries {
            // HTTPField would change such a value without a word.
            guard let field = HTTPField.Name(name), HTTPField.isValidValue(value) else {
                throw GRPCStatus(.invalidArgument, "HTTP/2 can't carry the metadata \(name): \(value.debugDescription)")
            }
            fields.append(HTTPField(name: field, value: value))
        }
        return HTTPRequest(method: .post, scheme: "http", authority: "localhost", path: method, headerFields: fields)
    }

    private func exchange(_ head: HTTPRequest, on connection: PeerConnection) async {
        do {
            let (head, body) = try await connection.exchange(head, body: request)
            response.give(.success(Response(head: head, body: body, messages: MessageReader(body))))
        } catch {
            response.give(.failure(Self.failure(error)))
            request.abandon()
        }
    }

    func send(_ message: [UInt8]) async throws {
        try GRPCFrame.check(length: message.count)
        do { try await request.write(GRPCFrame.framed(message)) } catch is Body.Failure {
            if let status = try await answered().status, status.code != .ok { throw status }
            throw GRPCStatus(.unavailable, "the gRPC call ended before all its messages were sent")
        }
    }

    func finishSending() { request.finish() }

    func receive() async throws -> [UInt8]? {
        let response = try await answered()
        do { if let message = try await response.messages.next() { return message } } catch {
            throw Self.failure(error)
        }
        guard let status = response.status else { throw GRPCStatus(.internal, "the gRPC call ended without a status") }
        guard status.code == .ok else { throw status }
        return nil
    }

    private func answered() async throws -> Response {
        let response = try await response.value().get()
        guard response.head.status == .ok else {
            throw response.status ?? GRPCStatus(.unknown, "the gRPC call got HTTP status \(response.head.status.code)")
        }
        return response
    }

    private static func failure(_ error: any Error) -> any Error {
        if error is GRPCStatus || error is CancellationError { return error }
        if error as? TransportFailure == .refused { return GRPCStatus(.unavailable, "the gRPC connection is closed") }
        return GRPCStatus(.unavailable, "\(error)")
    }
}
