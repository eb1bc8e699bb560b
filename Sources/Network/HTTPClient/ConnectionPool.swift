// An HTTP/1.1 client on libcurl: pooled connections, streamed bodies, and no redirect, retry or decompression.
import HTTPMessages
package import TLS

/// Has no thread or descriptor before its first request, nor after `TransferLoop.idleTime` without one.
package final class ConnectionPool: Sendable {
    private let queue: CommandQueue
    private let connectTimeout: Duration
    private let tls: @Sendable (String) -> ClientTLS

    /// - Parameters:
    ///   - connectTimeout: includes the wait for a free connection, the name lookup, the proxy and the TLS handshake.
    ///   - tls: gets `https://host[:port]`. Connections are shared by origin, so another result counts only for new ones.
    package init(
        connectTimeout: Duration, connectionsPerHostMax: Int, tls: @escaping @Sendable (_ origin: String) -> ClientTLS
    ) {
        queue = CommandQueue(connectionsPerHostMax: connectionsPerHostMax)
        self.connectTimeout = connectTimeout
        self.tls = tls
    }

    deinit { queue.close {} }

    /// Fails the running and all later requests, and closes the connections.
    package func shutdown() async {
        await withCheckedContinuation { continuation in queue.close { continuation.resume() } }
    }

    /// Sends `request` at most once, and returns when the response's head is there, whatever its status.
    ///
    /// Throws `ClientFailure`, `CancellationError`, and the errors of the request's content.
    package func send(_ request: ClientRequest) async throws -> ClientResponse {
        try Task.checkCancellation()
        let prepared = try CurlRequest(request)
        if let failure = Libcurl.failure { throw failure }
        let (events, sink) = AsyncThrowingStream.makeStream(
            of: Transfer.Event.self, bufferingPolicy: .bufferingOldest(2))
        let upload = if case .bytes(let bytes) = request.content { Body(bytes) } else { Body() }
        let transfer = Transfer(
            prepared, tls: prepared.isTLS ? tls(prepared.origin) : nil,
            timeouts: .init(
                connect: connectTimeout, head: request.headTimeout, idle: request.idleTimeout,
                processing: request.processingTimeout),
            upload: upload, events: sink, queue: queue)
        // The closures retain the pool: a body can be read after its caller has dropped it.
        let download = Body(
            taken: { _ in if transfer.takeWakeRequest() { self.queue.post(.resume(transfer)) } },
            abandoned: { self.queue.post(.cancel(transfer)) })
        transfer.download = download
        try queue.start(transfer)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for try await event in events {
                switch event {
                case .connected:
                    guard case .stream(let count, let read) = request.content else { continue }
                    group.addTask { await Self.fill(upload, count: count, from: read) }
                case .head(let head):
                    return ClientResponse(status: head.status, headers: head.headers, body: ResponseBody(download))
                }
            }
            download.abandon()
            throw CancellationError()
        }
    }

    private static func fill(_ upload: Body, count: Int64, from read: (Int64) async throws -> [UInt8]) async {
        do {
            var offset: Int64 = 0
            while offset < count {
                let bytes = try await read(offset)
                guard !bytes.isEmpty else { throw Body.Failure.broken("the request has \(offset) of \(count) bytes") }
                offset += Int64(bytes.count)
                try await upload.write(bytes)
            }
            upload.finish()
        } catch { upload.fail(error) }
    }
}
