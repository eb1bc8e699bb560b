// Sends files in one body, in the form of `FileStream`, while they are read.
import BlobStore
package import Digests
import FileTrees
package import HTTPMessages

// Safety: bytes are copied within one call.

/// Writes files into a body while they are read. Lives on a thread that may block: it waits while the body is full.
package struct FileStreamSink: FileSink {
    private let body: Body
    private let digests: [BlobDigest]
    private let wait: () throws -> Void
    private var frames = FileFrames()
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
        if piece.count >= FileFrames.pieceBytes { try flush() }
    }

    package mutating func end() throws { if piece.count >= FileFrames.pieceBytes { try flush() } }

    package mutating func flush() throws {
        frames.noteWait(try ContinuousClock().measure { while body.isFull { try wait() } })
        guard body.offer(try frames.encode(piece)) else { throw Body.Failure.broken("the reader closed it") }
        piece = []
    }
}
