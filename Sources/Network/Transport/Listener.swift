// A listening socket and its connections: TLS or not, HTTP/2 and HTTP/1.1, one service behind.
package import HTTPMessages
package import Logging
import NIOCore
import NIOPosix
import Synchronization
package import TLS

/// Serves from `bind` on; `run` waits for its end and for the end of everything it began.
package final class Listener: Sendable {
    /// The port that was bound: useful when 0 was asked for. 0 for a unix socket.
    package let port: Int
    private let channel: any Channel
    private let serving: Serving

    private init(_ channel: any Channel, _ serving: Serving) {
        self.channel = channel
        self.serving = serving
        port = channel.localAddress?.port ?? 0
    }

    /// - Parameters:
    ///   - address: a numeric address or a name of this host.
    ///   - tls: nil for plain HTTP/1.1. Its ALPN names decide about HTTP/2 and HTTP/1.1.
    ///   - refusals: where callers that are refused are noted; nil: in a book of its own.
    /// - Throws: `TransportFailure.unreachable` when the address can't be bound.
    package static func bind(
        address: String, port: Int, tls: CurrentTLSContext?, service: any HTTPService, limits: LinkLimits,
        refusals: Refusals? = nil, logger: Logger
    ) async throws -> Listener {
        let refusals = refusals ?? Refusals(at: "\(address):\(port)", logger: logger)
        let serving = Serving(service: service, limits: limits, logger: logger, refusals: refusals)
        let bootstrap = Self.bootstrap
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try accept(channel, serving).install(on: channel, tls: tls?.current)
                }
            }
        do {
            let channel = try await bootstrap.bind(host: address, port: port).get()
            channel.closeFuture.whenComplete { _ in serving.table.listenerClosed() }
            return Listener(channel, serving)
        } catch {
            throw TransportFailure.unreachable("\(address):\(port): \(error)")
        }
    }

    /// Cleartext HTTP/2 with prior knowledge on a unix socket, for this process's user and root. A socket file that
    /// nobody listens on is replaced; the file is removed when the listener ends.
    /// - Throws: `SocketFileError`.
    package static func bind(
        socket path: String, service: any HTTPService, limits: LinkLimits, logger: Logger
    ) async throws -> Listener {
        let serving = Serving(
            service: service, limits: limits, logger: logger, refusals: Refusals(at: path, logger: logger))
        let bootstrap = Self.bootstrap.childChannelInitializer { channel in
            SocketFile.peerUser(of: channel).flatMapThrowing { user in
                guard SocketFile.admits(user) else {
                    serving.refusals.note(.denied, of: "uid \(user)", "the socket belongs to another user")
                    throw TransportFailure.refused
                }
                try accept(channel, serving).installCleartextHTTP2(on: channel)
            }
        }
        let (file, descriptor) = try SocketFile.listen(at: path)
        do {
            let channel = try await bootstrap.withBoundSocket(descriptor).get()
            channel.closeFuture.whenComplete { _ in
                file.remove()
                serving.table.listenerClosed()
            }
            return Listener(channel, serving)
        } catch {
            file.remove()
            throw SocketFileError(path: path, reason: TransportFailure.words(error))
        }
    }

    private static var bootstrap: ServerBootstrap {
        ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .childChannelOption(.writeBufferWaterMark, value: SocketBuffers.waterMark)
            .childChannelOption(.recvAllocator, value: SocketBuffers.allocator)
    }

    package var traffic: Traffic { serving.counters.snapshot }
    package var refusals: Refusals { serving.refusals }

    /// Returns after `drain`; when the task is cancelled, closes everything first.
    package func run() async {
        await withTaskCancellationHandler {
            await serving.table.ended()
        } onCancel: {
            stop()
        }
    }

    private func stop() {
        channel.close(promise: nil)
        serving.table.closeAll()
    }

    /// Takes no more connections, says goodbye on those there are, and lets their exchanges end; what has not ended
    /// after `time` is broken off.
    package func drain(within time: Duration) async {
        let table = serving.table
        channel.close(promise: nil)
        table.drain()
        let last = channel.eventLoop.scheduleTask(in: TimeAmount(time)) { table.closeAll() }
        await table.ended()
        last.cancel()
    }

    /// Closes the listening socket alone: open connections may still begin exchanges. `run` returns when they have gone.
    package func stopAccepting() { channel.close(promise: nil) }

    /// Closes connections whose callers showed a certificate (DER) that `isRefused`, with all that goes on there.
    package func close(where isRefused: ([UInt8]) -> Bool) { serving.table.close(where: isRefused) }

    // MARK: Connections

    private static func accept(_ channel: any Channel, _ serving: Serving) throws -> AcceptedConnection {
        let address = channel.remoteAddress
        let entry = ConnectionTable.Entry(
            address: address?.ipAddress ?? (channel.localAddress?.protocol == .unix ? "unix" : "unknown"),
            close: { channel.close(promise: nil) }, drain: nil)
        guard let number = serving.table.admit(entry, serving.limits) else {
            serving.counters.refusedConnections.add(1, ordering: .relaxed)
            serving.refusals.note(.crowd, of: entry.address, "too many connections, in total or from this address")
            throw TransportFailure.refused
        }
        serving.counters.connections.add(1, ordering: .relaxed)
        serving.counters.openConnections.add(1, ordering: .relaxed)
        channel.closeFuture.whenComplete { _ in
            serving.counters.openConnections.subtract(1, ordering: .relaxed)
            serving.table.left(number)
        }
        let name = "\(entry.address):\(address?.port ?? 0)"
        return AcceptedConnection(number: number, address: name, serving: serving)
    }
}

enum SocketBuffers {
    /// Bytes that wait for the socket: from the second on a sender stops, below the first it goes on.
    static let waterMark = ChannelOptions.Types.WriteBufferWaterMark(low: 256 << 10, high: 1 << 20)
    static let allocator = AdaptiveRecvByteBufferAllocator(minimum: 4096, initial: 16384, maximum: 256 << 10)
}
