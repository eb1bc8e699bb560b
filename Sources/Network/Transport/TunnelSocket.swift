// One end of a tunnel: a socket whose bytes go to and come from HTTP bodies, with back-pressure both ways.
import Glibc
package import HTTPMessages
import NIOCore
import NIOPosix

// Safety: socketpair(2) writes two descriptors into an array of two.

package struct TunnelSocket: Sendable {
    /// Bytes in one flush.
    private static let batchBytesMax = 256 << 10

    /// What the socket receives. Abandoning it closes the socket.
    package let received: Body
    private let channel: any Channel

    /// - Throws: `TransportFailure`, or `CancellationError`.
    package static func connect(to host: String, port: Int, deadline: Duration) async throws -> Self {
        try await Self(SocketConnector.connect(paused, to: host, port: port, deadline: deadline))
    }

    /// With the descriptor of the other side, which the caller owns.
    static func pair() async throws -> (socket: Self, other: Int32) {
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw TransportFailure.unreachable("\(IOError(errnoCode: errno, reason: "socketpair"))")
        }
        do { return (try await Self(paused.withConnectedSocket(ends[0]).get()), ends[1]) } catch {
            Glibc.close(ends[1])
            throw error
        }
    }

    /// Reads nothing until the handler is in place.
    private static var paused: ClientBootstrap { SocketConnector.bootstrap.channelOption(.autoRead, value: false) }

    private init(_ channel: any Channel) async throws {
        let received = Body(taken: { _ in channel.read() }, abandoned: { channel.close(promise: nil) })
        self.channel = channel
        self.received = received
        channel.closeFuture.whenComplete { _ in received.finish() }
        try await channel.pipeline.addHandler(Receiver(received)).get()
        try await channel.setOption(.autoRead, value: true).get()
    }

    /// Returns at once. The end of `body` closes the socket, and the other way round.
    package func send(_ body: Body, counting count: @escaping @Sendable (Int) -> Void = { _ in }) {
        channel.closeFuture.whenComplete { _ in body.abandon() }
        sendBatch(of: body, count)
    }

    package func close() { channel.close(promise: nil) }

    private func sendBatch(of body: Body, _ count: @escaping @Sendable (Int) -> Void) {
        channel.eventLoop.execute {
            switch body.pull(orCall: { sendBatch(of: body, count) }) {
            case .later: break
            case .end, .failed: close()
            case .piece(let first):
                var last = channel.write(ByteBuffer(bytes: first))
                var size = first.count
                while size < Self.batchBytesMax, case .piece(let piece) = body.pull(orCall: {}) {
                    last = channel.write(ByteBuffer(bytes: piece))
                    size = size + piece.count
                }
                count(size)
                channel.flush()
                last.whenSuccess { sendBatch(of: body, count) }
            }
        }
    }

    private final class Receiver: ChannelDuplexHandler, Sendable {
        typealias InboundIn = ByteBuffer
        typealias OutboundIn = ByteBuffer

        private let body: Body

        init(_ body: Body) { self.body = body }

        func read(context: ChannelHandlerContext) { if !body.isFull { context.read() } }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            body.offer(Array(buffer: unwrapInboundIn(data)))
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
