// One connection to a member of etcd: calls of gRPC as streams of HTTP/2.
import GRPC
import HTTP2
import HTTPTypes
import NIOCore
import NIOPosix
import TLS

/// Confined to its event loop. Calls wait until the member has shown that it speaks HTTP/2, and that it accepts our
/// certificate: what fails before was certainly not done. It does not connect anew.
final class EtcdLink: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private final class CallUnderWay {
        let asked: AskedCall
        var answer = CallAnswer()
        /// Nil until it was sent.
        var stream: StreamID?
        var sentAt = Duration.zero

        init(_ asked: AskedCall) { self.asked = asked }
    }

    private final class Outgoing { var bytes = ByteBuffer() }

    private enum Phase { case connecting, ready, leaving, over }

    /// Bytes of frames made at a time. Who calls bounds how much there is in all.
    private static let pumpBytes = 1 << 20

    private let endpoint: EtcdEndpoint
    private let answerBytesMax: Int
    private let loop: any EventLoop
    /// Frames of HTTP/2; with TLS they wait here for the end of the handshake.
    private let outgoing = Outgoing()
    private let ciphertext = Outgoing()
    private var tls: TLSSession?
    private var phase = Phase.connecting
    private var session: HTTP2Session?
    private var context: ChannelHandlerContext?
    private var waiting: [CallUnderWay] = []
    private var streams: [StreamID: CallUnderWay] = [:]
    private var isSettling = false

    init(to endpoint: EtcdEndpoint, answerBytesMax: Int, loop: any EventLoop) {
        self.endpoint = endpoint
        self.answerBytesMax = answerBytesMax
        self.loop = loop
    }

    /// It takes calls, or will.
    /// - Parameter idleMax: since it was last heard.
    func isUsable(idleMax: Duration) -> Bool {
        switch phase {
        case .connecting: true
        case .ready: !streams.isEmpty || Self.now - (session?.heardAt ?? .zero) <= idleMax
        case .leaving, .over: false
        }
    }

    /// Ends when its last call has.
    func retire() {
        if phase == .ready { phase = .leaving }
        settle()
    }

    // MARK: Connecting

    /// - Parameter limit: until the member has spoken.
    func connect(_ tls: TLSContext?, limit: Duration) {
        loop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) { [weak self] in
            if let self, phase == .connecting { breakOff("timed out") }
        }
        ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(limit))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(host: endpoint.host, port: endpoint.port)
            .assumeIsolated()
            .whenComplete { [self] result in
                do {
                    let channel = try result.get()
                    guard phase == .connecting else { return channel.close(promise: nil) }
                    if endpoint.hasTLS, let tls { try startTLS(tls, on: channel) }
                    try channel.pipeline.syncOperations.addHandler(self)
                } catch {
                    breakOff(Self.words(error))
                }
            }
    }

    /// Closes the channel when it throws.
    private func startTLS(_ context: TLSContext, on channel: any Channel) throws(TLSFailure) {
        // SNI takes no addresses (RFC 6066, section 3).
        let isAddress = (try? SocketAddress(ipAddress: endpoint.host, port: endpoint.port)) != nil
        let peer = TLSPeerName.server(
            name: isAddress ? nil : endpoint.host, address: channel.remoteAddress?.ipAddress ?? "")
        do throws(TLSFailure) {
            tls = try TLSSession(context, peer: peer) { [ciphertext] in ciphertext.bytes.writeBytes($0) }
            try tls?.start()
        } catch {
            channel.close(promise: nil)
            throw error
        }
    }

    private static func words(_ error: any Error) -> String {
        let first = (error as? NIOConnectionError)?.connectionErrors.first?.error
        return Refusal.printable(String(describing: first ?? error))
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        do {
            session = try HTTP2Session(.client, limits: Self.limits) { [outgoing] in outgoing.bytes.writeBytes($0) }
            settle()
        } catch {
            breakOff("\(error)")
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    /// etcd measures the line by a PING for nearly each frame that it gets.
    private static var limits: HTTP2Limits {
        var limits = HTTP2Limits()
        limits.controlFramesMax = 1_000_000
        limits.controlFramesPerSecond = 1_000_000
        return limits
    }

    // MARK: Calls

    func begin(_ asked: AskedCall) {
        let call = CallUnderWay(asked)
        if phase == .connecting { waiting.append(call) } else { send(call) }
        settle()
        let last = loop.assumeIsolated().scheduleTask(in: TimeAmount(asked.limit)) { [self] in isLate(call) }
        asked.answer.futureResult.assumeIsolated().whenComplete { [self] _ in
            last.cancel()
            letGo(call)
        }
    }

    private func send(_ call: CallUnderWay) {
        let head = HTTPRequest(
            method: .post, scheme: endpoint.hasTLS ? "https" : "http", authority: endpoint.authority,
            path: "/etcdserverpb.\(call.asked.call.method)",
            headerFields: [.contentType: "application/grpc", .te: "trailers"])
        guard let session, let stream = try? session.request(head, hasBody: true) else {
            return call.asked.fail(.unreachable, .notApplied, "the connection accepts no more requests")
        }
        session.send(stream, GRPCFrame.framed(call.asked.call.body), isLast: true)
        call.stream = stream
        call.sentAt = Self.now
        streams[stream] = call
    }

    private func isLate(_ call: CallUnderWay) {
        guard call.stream != nil else { return call.asked.fail(.unreachable, .notApplied, "connection timed out") }
        // Nothing at all was heard meanwhile: the host may have gone. Others begin on a new connection.
        if let session, session.heardAt < call.sentAt, phase == .ready { phase = .leaving }
        call.asked.fail(.timedOut, .unknown, "request timed out")
    }

    /// Nobody waits for it any more.
    private func letGo(_ call: CallUnderWay) {
        waiting.removeAll { $0 === call }
        guard let stream = call.stream, streams.removeValue(forKey: stream) != nil else { return }
        session?.reset(stream, .cancel)
        settle()
    }

    // MARK: Bytes

    private static var now: Duration { .nanoseconds(Int64(NIODeadline.now().uptimeNanoseconds)) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        guard phase != .over else { return }
        guard let tls else { return receive(bytes.readableBytesSpan) }
        do throws(TLSFailure) {
            try tls.receive(bytes.readableBytesSpan, plaintext: { receive($0) })
        } catch {
            breakOff("\(error)")
        }
    }

    private func receive(_ plaintext: RawSpan) {
        guard phase != .over else { return }
        do throws(HTTP2Failure) {
            try session?.receive(plaintext, at: Self.now)
        } catch {
            brokeRules("\(error)")
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        settle()
        if tls?.phase == .closedByPeer { breakOff("closed by the server") }
    }

    /// Handles what happened and sends what is to be sent.
    private func settle() {
        guard let session, !isSettling, phase != .over else { return }
        isSettling = true
        defer { isSettling = false }
        do throws(HTTP2Failure) {
            var hasMore = true
            while hasMore {
                for event in session.takeEvents() { handle(event, session) }
                hasMore = try session.pump(atMost: Self.pumpBytes) || session.hasEvents
            }
        } catch {
            return breakOff("\(error)")
        }
        flush()
        if phase == .leaving, streams.isEmpty { breakOff("the server sent GOAWAY") }
    }

    private func flush() {
        guard let tls else { return write(outgoing) }
        if tls.phase == .open {
            let frames = outgoing.bytes
            outgoing.bytes = ByteBuffer()
            do throws(TLSFailure) { try tls.write(frames.readableBytesSpan) } catch { return breakOff("\(error)") }
        }
        write(ciphertext)
    }

    private func write(_ pending: Outgoing) {
        guard let context, pending.bytes.readableBytes > 0 else { return }
        let bytes = pending.bytes
        pending.bytes = ByteBuffer()
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
    }

    // MARK: Events

    private func handle(_ event: HTTP2Event, _ session: HTTP2Session) {
        switch event {
        case .ready: becameReady()
        case .response(let id, let head, _): streams[id]?.answer.take(head)
        case .data(let id, let piece):
            session.consumed(id, piece.count)
            take(piece, id)
        case .trailers(let id, let fields): streams[id]?.answer.take(fields)
        case .closed(let id, let failure): ended(id, failure)
        case .goingAway: if phase != .over { phase = .leaving }
        case .gaveUp(let code): brokeRules("HTTP/2 failed: \(HTTP2Code(rawValue: code).map { "\($0)" } ?? "\(code)")")
        case .request, .end, .wantsMore, .sent: break
        }
    }

    private func becameReady() {
        guard phase == .connecting else { return }
        phase = .ready
        let calls = waiting
        waiting = []
        for call in calls { send(call) }
    }

    private func take(_ piece: [UInt8], _ id: StreamID) {
        guard let call = streams[id] else { return }
        guard call.answer.body.count + piece.count <= answerBytesMax else {
            return call.asked.fail(.unusable, .unknown, "the response exceeds \(answerBytesMax) bytes")
        }
        call.answer.take(piece)
    }

    private func ended(_ id: StreamID, _ failure: StreamFailure?) {
        guard let call = streams.removeValue(forKey: id) else { return }
        if let failure {
            let isUndone = failure == .refused
            return call.asked.fail(isUndone ? .unreachable : .lost, isUndone ? .notApplied : .unknown, "\(failure)")
        }
        do throws(Refusal) {
            call.asked.answer.succeed(try call.answer.message())
        } catch {
            call.asked.fail(error.kind, error.outcome, error.reason)
        }
    }

    // MARK: The end

    func channelInactive(context: ChannelHandlerContext) { breakOff("closed by the server") }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { breakOff(Self.words(error)) }

    func close() { breakOff("this client was shut down") }

    private func brokeRules(_ words: String) {
        breakOff(phase == .connecting ? "the server does not support gRPC over HTTP/2" : words)
    }

    private func breakOff(_ reason: String) {
        guard phase != .over else { return }
        phase = .over
        let unsent = waiting
        let sent = streams.values
        waiting = []
        streams = [:]
        for call in unsent { call.asked.fail(.unreachable, .notApplied, "no connection: \(reason)") }
        for call in sent { call.asked.fail(.lost, .unknown, "the connection was lost: \(reason)") }
        // `close_notify`, or the alert of a failed handshake.
        tls?.close()
        write(ciphertext)
        context?.close(promise: nil)
    }
}
