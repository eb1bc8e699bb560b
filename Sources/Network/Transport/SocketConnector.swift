// Opens outgoing TCP connections: cancellable, and with failures as `TransportFailure`.
import Glibc
import NIOCore
import NIOPosix
import TLS

enum SocketConnector {
    static var bootstrap: ClientBootstrap {
        ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelOption(.writeBufferWaterMark, value: SocketBuffers.waterMark)
            .channelOption(.recvAllocator, value: SocketBuffers.allocator)
    }

    static func connect(
        _ bootstrap: ClientBootstrap, to host: String, port: Int, deadline: Duration
    ) async throws -> any Channel {
        let bootstrap = bootstrap.connectTimeout(TimeAmount(deadline)).channelOption(.tcpOption(.tcp_nodelay), value: 1)
        do {
            return try await Self.open(bootstrap, host, port)
        } catch is CancellationError {
            throw CancellationError()
        } catch let failure as TLSFailure {
            throw TransportFailure.tls(failure)
        } catch {
            if isRefusal(error) { throw TransportFailure.absent("\(host):\(port)") }
            throw TransportFailure.unreachable("\(host):\(port): \(Self.reason(of: error))")
        }
    }

    /// The loop goes on connecting when the task is cancelled, and closes what it then has.
    private static func open(_ bootstrap: ClientBootstrap, _ host: String, _ port: Int) async throws -> any Channel {
        let connecting = bootstrap.resolver(HostResolver(host: host, port: port)).connect(host: host, port: port)
        let outcome = connecting.eventLoop.makePromise(of: (any Channel).self)
        connecting.cascade(to: outcome)
        outcome.futureResult.whenFailure { _ in connecting.whenSuccess { $0.close(promise: nil) } }
        return try await withTaskCancellationHandler {
            try await outcome.futureResult.get()
        } onCancel: {
            outcome.fail(CancellationError())
        }
    }

    /// NIO's own description of a failed connect shows its types.
    private static func reason(of error: any Error) -> String {
        guard let failure = error as? NIOConnectionError else { return "\(error)" }
        guard !failure.connectionErrors.isEmpty else { return "the host name cannot be resolved" }
        return failure.connectionErrors.map { "\($0.error)" }.joined(separator: ", ")
    }

    /// Whether every address of the peer refused the connection.
    private static func isRefusal(_ error: any Error) -> Bool {
        switch error {
        case let error as IOError: error.errnoCode == ECONNREFUSED
        case let error as NIOConnectionError:
            !error.connectionErrors.isEmpty && error.connectionErrors.allSatisfy { isRefusal($0.error) }
        default: false
        }
    }
}
