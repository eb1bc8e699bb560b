// Reads, hashes and copies files through a reused buffer.
package import Digests
package import Layers

// Safety: the buffer belongs to one object, which frees it once.

/// One buffer and one hasher serve any number of files, so no file needs its own. Only one thread may use the object at
/// a time.
@safe package final class FileBuffer {
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 4096)
    private var hasher = Hasher(.sha256)

    package init() {}

    deinit { unsafe buffer.deallocate() }

    /// Hashes the file, and writes it to `copy` if there is one.
    package func hash(_ file: OpenFile, copyingTo copy: OpenFile? = nil) throws -> (size: Int64, content: BlobDigest) {
        hasher.restart()
        var size: Int64 = 0
        while case let count = try unsafe file.read(into: buffer), count > 0 {
            try Task.checkCancellation()
            let piece = unsafe UnsafeRawBufferPointer(rebasing: buffer[..<count])
            unsafe hasher.update(piece)
            try unsafe copy?.write(piece, at: size)
            size += Int64(count)
        }
        return (size, BlobDigest(finishing: &hasher))
    }

    /// Appends at most `limit` bytes of the file, and gives their count: 0 at its end.
    func read(_ file: OpenFile, atMost limit: Int64, into bytes: inout [UInt8]) throws -> Int {
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[..<Int(min(limit, Int64(buffer.count)))])
        let count = try unsafe file.read(into: room)
        unsafe bytes += UnsafeRawBufferPointer(rebasing: buffer[..<count])
        return count
    }
}
