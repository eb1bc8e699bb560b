// One request to a client's SSH agent, over a ForwardAgent stream.
import GRPC
import SSH

enum ForwardedAgent {
    private static let lengthBytes = 4

    /// The reply to the last message.
    static func exchange(_ request: [[UInt8]], over stream: any GRPCClientStream) async throws -> [UInt8] {
        var reply: [UInt8] = []
        for message in request {
            // Where sending fails, receiving tells why.
            try? await stream.send(BytesMessage(data: AgentProtocol.framed(message)).encoded)
            reply = try await nextReply(stream)
        }
        stream.finishSending()
        return reply
    }

    private static func nextReply(_ stream: any GRPCClientStream) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let piece = try await stream.next(BytesMessage.self) {
            bytes += piece.data
            guard bytes.count >= lengthBytes else { continue }
            let length = bytes.prefix(lengthBytes).reduce(0) { $0 << 8 | Int($1) }
            guard length <= AgentProtocol.messageBytesMax, bytes.count <= lengthBytes + length else {
                throw SessionError("its reply is too long. Check that --ssh names the socket of an SSH agent.")
            }
            if bytes.count == lengthBytes + length { return Array(bytes.dropFirst(lengthBytes)) }
        }
        throw SessionError("it closed the connection without a reply. Check that the agent is running.")
    }
}
