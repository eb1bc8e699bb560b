// A stream in frames that are each compressed or not, so that a sender can decide as it goes.

// Safety: arrays are lent for the length of a call.

/// A frame is four bytes of length, big-endian, and then so many bytes. The length's top bit marks a gzip member.
private enum Frame {
    /// Of what a frame holds, and of the frame without its length.
    static let bytesMax = 1 << 20
    static let lengthBytes = 4
    static let gzipFlag: UInt32 = 1 << 31
}

package final class FrameEncoder {
    private let compressor = ISALCompressor()
    private var output: [UInt8] = []

    package init() {}

    /// - Parameter compressing: bytes that do not get smaller stay as they are all the same.
    package func frames(of bytes: [UInt8], compressing: Bool) throws -> [UInt8] {
        var frames: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: Frame.bytesMax) {
            let part = bytes[start...].prefix(Frame.bytesMax)
            let count = compressing ? try compress(Array(part)) : part.count
            let length = count < part.count ? UInt32(count) | Frame.gzipFlag : UInt32(part.count)
            unsafe withUnsafeBytes(of: length.bigEndian) { unsafe frames += $0 }
            frames += count < part.count ? output[..<count] : part
        }
        return frames
    }

    private func compress(_ input: consuming [UInt8]) throws -> Int {
        // Deflate adds a few bytes to each block that it can't shrink.
        let room = input.count + input.count / 8 + 1_024
        if output.count < room { output = [UInt8](repeating: 0, count: room) }
        return try unsafe input.withUnsafeMutableBytes { input in
            try unsafe output.withUnsafeMutableBytes { try unsafe compressor.compress(input, into: $0, as: .whole) }
        }
    }
}

package struct FrameDecoder {
    private var unread: ArraySlice<UInt8> = []

    package init() {}

    /// Takes the next bytes of the stream, cut anywhere.
    package mutating func append(_ bytes: [UInt8]) {
        // A slice keeps the bytes before its start.
        if unread.startIndex > 0 { unread = Array(unread)[...] }
        unread += bytes
    }

    /// What the next frame holds; nil until all of it has come.
    package mutating func next() throws -> [UInt8]? {
        guard unread.count >= Frame.lengthBytes else { return nil }
        let length = unread.prefix(Frame.lengthBytes).reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        let count = Int(length & ~Frame.gzipFlag)
        guard count <= Frame.bytesMax else { throw Self.tooLong }
        guard unread.count >= Frame.lengthBytes + count else { return nil }
        let frame = Array(unread.dropFirst(Frame.lengthBytes).prefix(count))
        unread = unread.dropFirst(Frame.lengthBytes + count)
        guard length & Frame.gzipFlag != 0 else { return frame }
        let source = GzipReader.source(ByteSource(frame))
        var bytes: [UInt8] = []
        while case let piece = try source.next(atMost: 256 << 10), !piece.isEmpty {
            bytes += piece
            guard bytes.count <= Frame.bytesMax else { throw Self.tooLong }
        }
        return bytes
    }

    /// Throws if the stream has ended inside a frame.
    package func finish() throws {
        guard unread.isEmpty else { throw LayerError.damaged(reason: "its last frame is truncated") }
    }

    private static let tooLong = LayerError.damaged(reason: "a frame has more than \(Frame.bytesMax) bytes")
}
