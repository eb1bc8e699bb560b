// A connection to a peer: many exchanges at once over one HTTP/2 link.
import HTTP2
package import HTTPMessages
package import HTTPTypes
package import Logging
import NIOCore
import NIOPosix
import Synchronization
package import TLS

/// Whom a client connects to, and by which certificates.
package struct PeerTLS: Sendable {
    package let context: TLSContext
    package let name: TLSPeerName

    package init(context: TLSContext, name: TLSPeerName) {
        self.context = context
        self.name = name
    }
}

/// Ends by `close`, when the peer leaves, or when the last reference has gone and the last exchange has ended. It does not
/// connect anew: make another.
package final class PeerConnection: Sendable {
    private let shared: Shared
    private let mailbox: Mailbox<LinkMail>

    private init(_ shared: Shared, _ mailbox: Mailbox<LinkMail>) {
        self.shared = shared
        self.mailbox = mailbox
    }

    deinit { mailbox.post(.leave) }

    /// Connects, and waits until the peer has accepted our certificate.
    /// - Parameter connected: called between the TCP and the TLS handshake.
    /// - Throws: `TransportFailure`, or `CancellationError`.
    package static func connect(
        to host: String, port: Int, tls: PeerTLS, deadline: Duration, limits: LinkLimits = .peers, logger: Logger,
        connected: () -> Void = {}
    ) async throws -> PeerConnection {
        try Task.checkCancellation()
        let shared = Shared()
        let channel = try await SocketConnector.connect(
            bootstrap(tls, limits, shared), to: host, port: port, deadline: deadline)
        connected()
        do { return try await handshake(on: channel, shared, deadline) } catch let failure as TransportFailure {
            logger.debug("connection failed", metadata: ["peer": "\(host):\(port)", "reason": "\(failure)"])
            throw failure
        }
    }

    /// The same through a tunnel.
    /// - Parameters:
    ///   - tls: nil for cleartext HTTP/2 with prior knowledge.
    ///   - open: gets the bytes for the peer, and gives those from it.
    package static func tunnel(
        tls: PeerTLS?, deadline: Duration, limits: LinkLimits = .peers, open: (Body) async throws -> Body
    ) async throws -> PeerConnection {
        let shared = Shared()
        let (socket, descriptor) = try await TunnelSocket.pair()
        do {
            let channel = try await bootstrap(tls, limits, shared).withConnectedSocket(descriptor).get()
            socket.send(try await open(socket.received))
            return try await handshake(on: channel, shared, deadline)
        } catch {
            socket.close()
            throw error
        }
    }

    private static func handshake(
        on channel: any Channel, _ shared: Shared, _ deadline: Duration
    ) async throws -> PeerConnection {
        let last = channel.eventLoop.scheduleTask(in: TimeAmount(deadline)) {
            shared.ended(.deadlineExceeded)
            channel.close(promise: nil)
        }
        await withTaskCancellationHandler {
            await shared.settled()
        } onCancel: {
            shared.ended(.cancelled)
            channel.close(promise: nil)
        }
        last.cancel()
        guard let mailbox = shared.mailbox, shared.failure == nil else {
            channel.close(promise: nil)
            try Task.checkCancellation()
            throw shared.failure ?? .cancelled
        }
        return PeerConnection(shared, mailbox)
    }

    private static func bootstrap(_ tls: PeerTLS?, _ limits: LinkLimits, _ shared: Shared) -> ClientBootstrap {
        var limits = limits
        limits.isIdleClosed = false
        return SocketConnector.bootstrap.channelInitializer { [limits] channel in
            channel.eventLoop.makeCompletedFuture { try install(on: channel, tls, limits, shared) }
        }
    }

    private static func install(
        on channel: any Channel, _ tls: PeerTLS?, _ limits: LinkLimits, _ shared: Shared
    ) throws {
        let watch = WireWatch(counters: [shared.counters], limits: limits) { shared.ended(.lost($0)) }
        func speakHTTP2(_ shell: any LinkShell) throws -> HTTP2Link {
            let link = try HTTP2Link(.client, limits: limits, shell: shell, loop: channel.eventLoop)
            link.owner = AskedStreams(link, shared)
            shared.showed(shell.peerCertificate)
            shell.hand(to: link)
            watch.watched = link
            return link
        }
        guard let tls else {
            watch.handshakeEnded()
            let shell = CleartextHandler()
            _ = try speakHTTP2(shell)
            return try channel.pipeline.syncOperations.addHandlers([watch, shell])
        }
        let secure = try SecureHandler(
            tls.context, peer: tls.name, watch: watch,
            chooseProtocol: { secure, _ in
                guard ["h2", TLSSettings.joinProtocol].contains(secure.applicationProtocol) else {
                    throw TLSFailure.noCommonProtocol
                }
                try speakHTTP2(secure).settle()
            },
            handshakeFailed: { shared.ended(.tls($0)) })
        try channel.pipeline.syncOperations.addHandlers([watch, secure])
    }

    // MARK: Use

    /// New exchanges can begin here.
    package var isUsable: Bool { shared.isUsable.load(ordering: .relaxed) }
    package var traffic: Traffic { shared.counters.snapshot }
    package var executor: LoopExecutor? { .of(mailbox.loop) }
    /// DER of the peer's certificate, which was checked.
    package var certificate: [UInt8]? { shared.certificate }

    /// Sends a request and returns when the head of its response is there. The response's body is read by the caller;
    /// letting go of it, or cancelling the task before the response, tells the peer to stop.
    /// - Parameters:
    ///   - body: written by the caller meanwhile. Ends by `finish` or `fail`.
    ///   - deadline: for the whole exchange; told to the peer.
    ///   - pace: what is slower fails with `TransportFailure.slow`; nil: a body may take as long as it does.
    /// - Throws: `TransportFailure`, or `CancellationError`.
    package func exchange(
        _ head: HTTPRequest, body: Body? = nil, deadline: Duration? = nil, pace: AnswerPace? = nil
    ) async throws -> (HTTPResponse, Body) {
        try Task.checkCancellation()
        var head = head
        if let deadline {
            head.headerFields[.deadline] = String(max(0, Int64(deadline / .milliseconds(1))))
        }
        let slot = ExchangeSlot()
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let exchange = PendingExchange(head, body, deadline: deadline, pace: pace, answer: continuation)
                slot.exchange.withLock { $0 = exchange }
                guard mailbox.post(.begin(exchange)) else {
                    body?.abandon()
                    return exchange.fail(.refused)
                }
                if Task.isCancelled { mailbox.post(.cancel(exchange, .cancelled)) }
            }
        } onCancel: {
            guard let exchange = slot.exchange.withLock({ $0 }) else { return }
            mailbox.post(.cancel(exchange, .cancelled))
        }
    }

    private final class ExchangeSlot: Sendable {
        let exchange = Mutex<PendingExchange?>(nil)
    }

    /// Says goodbye and ends the connection; exchanges that run fail.
    package func close() {
        shared.isUsable.store(false, ordering: .relaxed)
        mailbox.post(.close)
    }

    /// Returns when the connection has ended, and says why.
    package func ended() async -> TransportFailure {
        await shared.end()
        return shared.failure ?? .cancelled
    }
}
