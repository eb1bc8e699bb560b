// Nearest to the socket: counts bytes, and closes a connection that is slow, idle or silent beyond its limits.
import NIOCore
import Synchronization

/// Says whether a connection is beyond a deadline of its protocol.
protocol Watched: AnyObject {
    /// Words for the log when the connection is to be closed; an empty text closes it without a word.
    func overdue(at now: NIODeadline) -> String?
}

final class WireWatch: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    /// The content type of a handshake record (RFC 8446, section 5.1).
    private static let tlsHandshake: UInt8 = 22

    private let counters: [TrafficCounters]
    private let limits: LinkLimits
    private let brokeOff: (String) -> Void
    private let startedAt = NIODeadline.now()
    private var ticks: Scheduled<Void>?
    /// The handshake has succeeded, failed or timed out. A failure is reported only once.
    private(set) var isHandshakeOver = false
    weak var watched: (any Watched)?
    /// The bytes that this connection has received.
    private(set) var bytesIn = 0
    /// Whether the first of them began a TLS handshake.
    private(set) var beganWithTLS = false

    init(counters: [TrafficCounters], limits: LinkLimits, brokeOff: @escaping (String) -> Void) {
        self.counters = counters
        self.limits = limits
        self.brokeOff = brokeOff
    }

    func handshakeEnded() { isHandshakeOver = true }

    func handlerAdded(context: ChannelHandlerContext) { scheduleTick(context) }

    /// Ticks fall on multiples of their interval, so that the loop wakes once for all its connections.
    private func scheduleTick(_ context: ChannelHandlerContext) {
        // 1% longer, so that a timeout of whole ticks has passed at its last tick despite jitter.
        let tick = UInt64(TimeAmount(limits.tick * 1.01).nanoseconds)
        let next = NIODeadline.uptimeNanoseconds((NIODeadline.now().uptimeNanoseconds / tick + 1) * tick)
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        ticks = context.eventLoop.scheduleTask(deadline: next) {
            let (watch, context) = bound.value
            // The loop may have dequeued this task before it was cancelled.
            guard watch.ticks != nil else { return }
            watch.scheduleTick(context)
            watch.look(context)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { ticks.take()?.cancel() }

    private func look(_ context: ChannelHandlerContext) {
        let now = NIODeadline.now()
        let isSlow = !isHandshakeOver && now - startedAt > TimeAmount(limits.handshakeTimeMax)
        guard let reason = isSlow ? "handshakeTimeMax" : watched?.overdue(at: now) else { return }
        ticks.take()?.cancel()
        isHandshakeOver = true
        if !reason.isEmpty { brokeOff(reason) }
        context.channel.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        let count = buffer.readableBytes
        if bytesIn == 0 { beganWithTLS = buffer.readableBytesView.first == Self.tlsHandshake }
        bytesIn += count
        for counter in counters { counter.bytesIn.add(count, ordering: .relaxed) }
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let count = unwrapOutboundIn(data).readableBytes
        for counter in counters { counter.bytesOut.add(count, ordering: .relaxed) }
        context.write(data, promise: promise)
    }
}
