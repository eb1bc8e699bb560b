// Carries HTTP/2 over a socket without TLS.
import NIOCore

/// Gets its owner before it is added to a pipeline.
final class CleartextHandler: ChannelInboundHandler, LinkShell {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var owner: (any PlaintextOwner)?
    private var context: ChannelHandlerContext?
    private var outgoing: [ByteBuffer] = []
    private var isClosing = false

    var peerCertificate: [UInt8]? { nil }
    var isWritable: Bool { context?.channel.isWritable ?? false }
    var hasOutgoing: Bool { !outgoing.isEmpty }

    func hand(to owner: any PlaintextOwner) { self.owner = owner }

    // MARK: Life

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { owner?.writabilityChanged() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        end(.lost("the socket was closed"))
        self.context = nil
    }

    /// The owner sends its preface.
    func channelActive(context: ChannelHandlerContext) { owner?.writabilityChanged() }

    func channelInactive(context: ChannelHandlerContext) { end(.lost("the peer disconnected")) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(.lost(TransportFailure.words(error)))
        context.close(promise: nil)
    }

    private func end(_ failure: TransportFailure) { owner.take()?.connectionEnded(failure) }

    func breakOff(_ failure: TransportFailure) {
        end(failure)
        close()
    }

    func close() {
        guard let context, !isClosing else { return }
        isClosing = true
        flushOutgoing()
        context.writeAndFlush(wrapOutboundOut(ByteBuffer()), promise: context.closingPromise())
    }

    // MARK: Bytes

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        owner?.receive(buffer.readableBytesSpan)
    }

    func channelReadComplete(context: ChannelHandlerContext) { owner?.readCycleEnded() }

    func channelWritabilityChanged(context: ChannelHandlerContext) { owner?.writabilityChanged() }

    func send(_ plaintext: RawSpan) {
        guard owner != nil else { return }
        var buffer = ByteBufferAllocator().buffer(capacity: plaintext.byteCount)
        buffer.writeBytes(plaintext)
        outgoing.append(buffer)
    }

    /// A write can call back into this handler, so nothing leaves `outgoing` before its turn.
    func flushOutgoing() {
        guard hasOutgoing, let context else { return }
        while hasOutgoing { context.write(wrapOutboundOut(outgoing.removeFirst()), promise: nil) }
        context.flush()
    }
}
