// A gRPC server on a unix socket, and a tunnel to it whose carrying stream is a socket.
import GRPC
import HTTPMessages
import Logging
import NIOCore
import NIOPosix
import TestSupport
import Testing
import Transport

struct FunctionHandler: GRPCHandler {
    let body: @Sendable (GRPCCall) async throws -> Void

    func handle(_ call: GRPCCall) async throws { try await body(call) }
}

/// Field 1 of a message.
struct Bytes: ProtoMessage {
    var data: [UInt8] = []

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { data = try field.data() }
    }
}

/// Plays BuildKit's client: what is sent goes to a socket, and what the socket receives comes back as messages.
struct SocketStream: GRPCStream {
    private final class Receiver: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        let body = Body()

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            body.offer(Array(buffer: unwrapInboundIn(data)))
        }

        func channelInactive(context: ChannelHandlerContext) { body.finish() }
    }

    private let receiver = Receiver()
    private let channel: any Channel

    init(to path: String) async throws {
        channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelInitializer { [receiver] in $0.pipeline.addHandler(receiver) }
            .connect(unixDomainSocketPath: path).get()
    }

    func send(_ message: [UInt8]) async throws {
        #expect(message.count <= 32 << 10)
        try await channel.writeAndFlush(ByteBuffer(bytes: try #require(Bytes(message[...])).data)).get()
    }

    func receive() async throws -> [UInt8]? {
        try await receiver.body.next().map { piece in ProtoWriter.message { $0.data(1, piece) } }
    }

    func close() { channel.close(promise: nil) }
}

@Sendable func echo(_ call: GRPCCall) async throws {
    while let message = try await call.stream.receive() { try await call.stream.send(message) }
}

func listen(
    at path: String, _ handle: @escaping @Sendable (GRPCCall) async throws -> Void = echo
) async throws -> Listener {
    try await Listener.bind(
        socket: path, service: GRPCService(FunctionHandler(body: handle)), limits: .grpc,
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
}

func withSocket(
    _ handle: @escaping @Sendable (GRPCCall) async throws -> Void, _ body: (SocketStream) async throws -> Void
) async throws {
    let path = TemporaryPath.unique()
    let listener = try await listen(at: path, handle)
    do { try await body(SocketStream(to: path)) } catch { Issue.record(error) }
    await listener.drain(within: .zero)
}

func withTunnel(
    _ handle: @escaping @Sendable (GRPCCall) async throws -> Void, _ body: (GRPCTunnel) async throws -> Void
) async throws {
    try await withSocket(handle) { try await GRPCTunnel.run(over: $0, body) }
}

extension GRPCChannel {
    /// Sends `messages`, and then reads all that comes.
    func exchange(_ messages: [[UInt8]], metadata: GRPCMetadata = GRPCMetadata()) async throws -> [[UInt8]] {
        try await call("/test.Test/Call", metadata: metadata) { stream in
            for message in messages { try await stream.send(message) }
            stream.finishSending()
            var replies: [[UInt8]] = []
            while let reply = try await stream.receive() { replies.append(reply) }
            return replies
        }
    }
}
