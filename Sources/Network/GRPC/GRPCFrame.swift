// How gRPC puts messages into a body: a byte that says whether one is compressed, four of length, and the message.

package enum GRPCFrame {
    /// BuildKit's own limit.
    package static let messageBytesMax = 16 << 20
    package static let prefixBytes = 5

    package static func framed(_ message: [UInt8]) -> [UInt8] {
        var frame: [UInt8] = []
        frame.reserveCapacity(prefixBytes + message.count)
        frame.append(0)
        for shift in [24, 16, 8, 0] { frame.append(UInt8(truncatingIfNeeded: message.count >> shift)) }
        frame += message
        return frame
    }

    /// Nil unless `body` is exactly one message, of any length and not compressed.
    package static func onlyMessage(in body: [UInt8]) -> ArraySlice<UInt8>? {
        guard body.first == 0, body.count == prefixBytes + length(ofFrame: body[...]) else { return nil }
        return body[prefixBytes...]
    }

    static func length(ofFrame frame: ArraySlice<UInt8>) -> Int {
        frame.prefix(prefixBytes).dropFirst().reduce(0) { $0 << 8 | Int($1) }
    }

    static func check(length: Int) throws(GRPCStatus) {
        guard length > messageBytesMax else { return }
        throw GRPCStatus(
            .resourceExhausted, "a gRPC message of \(length) bytes exceeds the limit of \(messageBytesMax)")
    }
}

/// Cuts a body that comes in pieces of any size into messages, in linear time.
package struct GRPCDeframer: Sendable {
    private var bytes: [UInt8] = []
    /// Of what was not returned.
    private var start = 0

    package init() {}

    /// Memory is bounded if `next` is called until it gives nil before each piece.
    package mutating func append(_ piece: [UInt8]) {
        if start > bytes.count / 2 {
            bytes = Array(bytes[start...])
            start = 0
        }
        if bytes.isEmpty { bytes = piece } else { bytes += piece }
    }

    /// Nil when more bytes are needed. Throws as soon as a bad prefix is there, and from then on.
    package mutating func next() throws(GRPCStatus) -> [UInt8]? {
        guard bytes.count - start >= GRPCFrame.prefixBytes else { return nil }
        guard bytes[start] == 0 else {
            throw GRPCStatus(.unimplemented, "compressed gRPC messages are not supported; turn compression off")
        }
        let length = GRPCFrame.length(ofFrame: bytes[start...])
        try GRPCFrame.check(length: length)
        let end = start + GRPCFrame.prefixBytes + length
        guard end <= bytes.count else { return nil }
        let message = Array(bytes[(end - length)..<end])
        if end == bytes.count { self = Self() } else { start = end }
        return message
    }

    /// At the end of the body, after `next` gave nil.
    package func finish() throws(GRPCStatus) {
        guard bytes.isEmpty else { throw GRPCStatus(.internal, "the gRPC stream ended in the middle of a message") }
    }
}
