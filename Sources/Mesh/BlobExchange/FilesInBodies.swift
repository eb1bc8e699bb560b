// Files on their way in one body, in the form of `FileStream`: written while they are read from the disk, and taken.
import BlobStore
package import Digests
import FileTrees
package import HTTPMessages

// Safety: bytes are copied within one call.

extension FileStreamReader {
    /// Reads `body` to its end. The number of files.
    mutating func read(_ body: Body, evictor: StoreEvictor? = nil) async throws -> Int {
        while let piece = try await body.next() {
            await evictor?.makeSpace(for: Int64(piece.count))
            try take(piece)
        }
        return try finish()
    }
}

/// Writes files into a body while they are read. Lives on a thread that may block: it waits while the body is full.
package struct FileStreamSink: FileSink {
    /// Bytes that are put into the body at a time.
    private static let pieceBytes = 128 << 10

    private let body: Body
    private let digests: [BlobDigest]
    private let wait: () throws -> Void
    private var piece: [UInt8] = []

    /// - Parameter wait: passes some milliseconds; throws when the work was cancelled.
    package init(_ body: Body, _ digests: [BlobDigest], wait: @escaping () throws -> Void) {
        self.body = body
        self.digests = digests
        self.wait = wait
    }

    package mutating func begin(_ index: Int, byteCount: Int) throws {
        piece += FileStream.Head(digest: digests[index], byteCount: Int64(byteCount)).bytes
    }

    package mutating func take(_ bytes: RawSpan) throws {
        unsafe bytes.withUnsafeBytes { unsafe piece += $0 }
        if piece.count >= Self.pieceBytes { try flush() }
    }

    package mutating func end() throws { if piece.count >= Self.pieceBytes { try flush() } }

    package mutating func flush() throws {
        while body.isFull { try wait() }
        guard body.offer(piece) else { throw Body.Failure.broken("the reader closed it") }
        piece = []
    }
}
