// Answers the requests of an HTTP/2 listener as gRPC calls.
package import HTTPMessages
import HTTPTypes

package struct GRPCService: HTTPService {
    private let handler: any GRPCHandler

    package init(_ handler: any GRPCHandler) { self.handler = handler }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        let type = request.head.headerFields[.contentType]?.prefix { $0 != ";" }
        guard request.head.method == .post, type == "application/grpc" || type == "application/grpc+proto" else {
            return ServedResponse(
                HTTPResponse(status: .unsupportedMediaType, headerFields: [.contentType: "text/plain"]),
                body: .bytes(Array("This address serves only gRPC: POST with application/grpc.\n".utf8)))
        }
        var fields: HTTPFields = [.contentType: "application/grpc"]
        for (name, value) in handler.headers(for: String(request.path)).entries {
            if let name = HTTPField.Name(name) { fields[name] = value }
        }
        return ServedResponse(
            HTTPResponse(status: .ok, headerFields: fields),
            body: .stream(length: nil) { response in response.trailers = await status(of: request, response).trailers })
    }

    private func status(of request: ServedRequest, _ response: Body) async -> GRPCStatus {
        let call = GRPCCall(
            method: String(request.path),
            metadata: GRPCMetadata(request.head.headerFields.map { ($0.name.canonicalName, $0.value) }),
            caller: request.caller, stream: ServedStream(request: MessageReader(request.body), response: response))
        do {
            try await handler.handle(call)
            return GRPCStatus(.ok, "")
        } catch let status as GRPCStatus {
            return status
        } catch is CancellationError {
            return GRPCStatus(.cancelled, "the call was cancelled")
        } catch {
            return GRPCStatus(.unknown, "\(error)")
        }
    }
}

/// A body fails only when the caller has left, and may do so just before the task is cancelled: both look the same.
private struct ServedStream: GRPCStream {
    let request: MessageReader
    let response: Body

    func send(_ message: [UInt8]) async throws {
        try GRPCFrame.check(length: message.count)
        do { try await response.write(GRPCFrame.framed(message)) } catch { throw CancellationError() }
    }

    func receive() async throws -> [UInt8]? {
        do { return try await request.next() } catch { throw error as? GRPCStatus ?? CancellationError() }
    }
}
