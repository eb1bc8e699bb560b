// The two sides of a gRPC call, as handlers and callers see them.
package import HTTPMessages

/// One task may send while another receives. Both calls wait for the peer's flow control, and end on cancellation.
package protocol GRPCStream: Sendable {
    func send(_ message: [UInt8]) async throws
    /// Nil at the end of the peer's messages. A client gets the server's failure as a thrown `GRPCStatus`.
    func receive() async throws -> [UInt8]?
}

package protocol GRPCClientStream: GRPCStream {
    func finishSending()
}

/// Names are in lower case, and may be repeated.
package struct GRPCMetadata: Sendable {
    package var entries: [(name: String, value: String)]

    package init(_ entries: [(name: String, value: String)] = []) { self.entries = entries }

    package func values(of name: String) -> [String] { entries.filter { $0.name == name }.map(\.value) }
}

package protocol GRPCChannel: Sendable {
    /// A call that has not ended when `body` does is cancelled.
    ///
    /// - Parameter method: `/package.Service/Method`.
    func call<Value>(
        _ method: String, metadata: GRPCMetadata, _ body: (any GRPCClientStream) async throws -> Value
    ) async throws -> Value
}

package struct GRPCCall: Sendable {
    /// `/package.Service/Method`.
    package let method: String
    package let metadata: GRPCMetadata
    package let caller: Caller
    package let stream: any GRPCStream
}

package protocol GRPCHandler: Sendable {
    /// Returning ends the call with OK. A `GRPCStatus` that is thrown goes to the caller; `CancellationError` goes as
    /// `cancelled`, and any other error as `unknown` with its description. The task is cancelled when the caller leaves.
    func handle(_ call: GRPCCall) async throws
    /// What the response has before its first message.
    func headers(for method: String) -> GRPCMetadata
}

extension GRPCHandler {
    package func headers(for method: String) -> GRPCMetadata { GRPCMetadata() }
}

extension GRPCStream {
    /// The next message, which must be there.
    package func receive<Message: ProtoMessage>(_ type: Message.Type) async throws -> Message {
        guard let bytes = try await receive(), let message = Message(bytes[...]) else {
            throw GRPCStatus(.invalidArgument, "the gRPC message \(type) is missing or malformed")
        }
        return message
    }
}

extension GRPCChannel {
    package func unary<Reply: ProtoMessage>(
        _ method: String, _ request: [UInt8], reply: Reply.Type
    ) async throws -> Reply {
        try await call(method, metadata: GRPCMetadata()) { stream in
            // The peer may answer and end the call before `send` returns. Where sending failed, receiving tells why.
            try GRPCFrame.check(length: request.count)
            try? await stream.send(request)
            stream.finishSending()
            return try await stream.receive(reply)
        }
    }
}
