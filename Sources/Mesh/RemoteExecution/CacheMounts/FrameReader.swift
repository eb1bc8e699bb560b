// Reads the frames of a body, each of which is a length in four big-endian bytes and then that many bytes.
import HTTPMessages

struct FrameReader {
    private let body: Body
    private var unread: ArraySlice<UInt8> = []

    init(_ body: Body) { self.body = body }

    mutating func frame(atMost bytesMax: Int) async throws -> [UInt8] {
        let count = try await bytes(4).reduce(0) { $0 << 8 | Int($1) }
        guard count <= bytesMax else { throw Body.Failure.broken("a frame has more than \(bytesMax) bytes") }
        return try await bytes(count)
    }

    /// Returns the next unframed bytes, or nil at the end of the body.
    mutating func piece() async throws -> ArraySlice<UInt8>? {
        guard unread.isEmpty else { return exchange(&unread, with: []) }
        return try await body.next()?[...]
    }

    private mutating func bytes(_ count: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            guard let piece = try await piece() else { throw Body.Failure.broken("a frame is incomplete") }
            unread = piece.dropFirst(count - bytes.count)
            bytes += piece.prefix(count - bytes.count)
        }
        return bytes
    }
}

extension Body {
    func write(frame: [UInt8]) async throws {
        try await write([24, 16, 8, 0].map { UInt8(truncatingIfNeeded: frame.count >> $0) } + frame)
    }
}
