// What an HTTP/2 link and the handler of its socket, with TLS or without, ask of each other.
import Glibc
import NIOCore

// Safety: strerror's text is copied at once.

/// What receives the plaintext of a connection whose protocol is spoken by a byte machine.
protocol PlaintextOwner: AnyObject {
    func receive(_ plaintext: RawSpan)
    /// Everything that one read of the socket brought has been given.
    func readCycleEnded()
    func writabilityChanged()
    func connectionEnded(_ failure: TransportFailure)
}

protocol LinkShell: AnyObject {
    var isWritable: Bool { get }
    var hasOutgoing: Bool { get }
    /// DER; verified.
    var peerCertificate: [UInt8]? { get }
    /// Holds `owner` until the connection ends.
    func hand(to owner: any PlaintextOwner)
    /// Gathered until `flushOutgoing`; never calls the owner back to send more.
    func send(_ plaintext: RawSpan)
    func flushOutgoing()
    /// The protocol's own failure.
    func breakOff(_ failure: TransportFailure)
    /// Closes the connection when all that was written before has gone, or after a while.
    func close()
}

extension ChannelHandlerContext {
    /// For what waits for the socket when the connection is being closed.
    private static let closeTimeMax = TimeAmount.seconds(5)

    /// For the last write: the connection is closed when that is done, or after `closeTimeMax`.
    func closingPromise() -> EventLoopPromise<Void> {
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let last = eventLoop.scheduleTask(in: Self.closeTimeMax) { bound.value.close(promise: nil) }
        let written = eventLoop.makePromise(of: Void.self)
        written.futureResult.whenComplete { _ in
            last.cancel()
            bound.value.close(promise: nil)
        }
        return written
    }
}

extension TransportFailure {
    /// Of an error of the kernel its own words, without the name of the call.
    static func words(_ error: any Error) -> String {
        guard let error = error as? IOError, let text = unsafe strerror(error.errnoCode) else { return "\(error)" }
        return unsafe String(cString: text)
    }
}
