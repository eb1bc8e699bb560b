// Stores the files of a `FileStream` as blobs.
package import Digests

/// The stream may arrive in pieces of any size. A file enters the store only when it is complete and matches its
/// digest.
package struct FileStreamReader {
    /// The size limit of one file of a context. It must not be below what ADD may fetch, because those files arrive
    /// this way too.
    package static let fileBytesMax: Int64 = 16 << 30

    package struct Refusal: Error, CustomStringConvertible {
        package let description: String
    }

    private let blobs: BlobDirectory
    /// The bytes of the next head that have arrived so far.
    private var head: [UInt8] = []
    /// A file without a writer has come in another stream since this one was asked for, and is skipped.
    private var file: (digest: BlobDigest, writer: BlobWriter?)?
    /// Bytes of `file` that are still to come.
    private var left: Int64 = 0
    /// Files that came whole.
    private var count = 0

    private let onProof: ((BlobDigest) -> Void)?

    /// - Parameter onProof: gets each file whose bytes match its digest. With it, no file is skipped.
    package init(_ blobs: BlobDirectory, onProof: ((BlobDigest) -> Void)? = nil) {
        self.blobs = blobs
        self.onProof = onProof
    }

    /// Consumes the next bytes of the stream, which may be split anywhere. Do not call it again after it has thrown.
    package mutating func take(_ piece: [UInt8]) throws {
        var unread = piece[...]
        while !unread.isEmpty {
            if let file {
                let part = unread.prefix(Int(min(left, Int64(unread.count))))
                try file.writer?.append(Array(part))
                left -= Int64(part.count)
                unread = unread.dropFirst(part.count)
            } else {
                let part = unread.prefix(FileStream.headBytes - head.count)
                head += part
                unread = unread.dropFirst(part.count)
                if head.count == FileStream.headBytes { try begin() }
            }
            if left == 0, let file {
                _ = try file.writer?.finish()
                onProof?(file.digest)
                self.file = nil
                count += 1
            }
        }
    }

    private mutating func begin() throws {
        guard let head = FileStream.Head(head[...]) else {
            throw Refusal(description: "file \(count + 1) of the stream has an invalid length")
        }
        guard head.byteCount <= Self.fileBytesMax else {
            throw Refusal(
                description:
                    "the file \(head.digest) has \(head.byteCount) bytes; the limit is \(Self.fileBytesMax)")
        }
        self.head = []
        let isStored = onProof == nil && blobs.size(head.digest) == head.byteCount
        file = (head.digest, isStored ? nil : try blobs.begin(expecting: head.digest, size: head.byteCount))
        left = head.byteCount
    }

    /// Returns the number of files, or throws if the stream is truncated.
    package func finish() throws -> Int {
        if let file { throw Refusal(description: "the stream is truncated in the file \(file.digest)") }
        guard head.isEmpty else { throw Refusal(description: "the stream is truncated in a file header") }
        return count
    }
}
