// The bytes of one open file, piece by piece, and the check that it did not change its size meanwhile.
import Digests
import GoCompat
import SystemPackage

// Safety: the buffer is an array of this call; the pieces handed out are spans of it.

enum DiskFile {
    private static let bufferBytes = 128 * 1_024

    /// Hands out exactly `byteCount` bytes, or throws.
    ///
    /// - Parameter mayHaveMore: what follows them is not looked at.
    static func read(
        _ file: FileDescriptor, path: String, byteCount: Int, mayHaveMore: Bool = false,
        _ take: (RawSpan) throws -> Void
    ) throws {
        var buffer = [UInt8](repeating: 0, count: min(bufferBytes, byteCount + 1))
        var rest = byteCount
        while rest > 0 || !mayHaveMore {
            let count: Int
            do {
                let read = try unsafe buffer.withUnsafeMutableBytes { try unsafe file.read(into: $0) }
                count = mayHaveMore ? min(read, rest) : read
            } catch let error as Errno {
                throw DiskDirectory.failure("reading", path, error)
            }
            guard count <= rest, count > 0 || rest == 0 else { throw FileTreeError.changedWhileRead(path: path) }
            if count == 0 { return }
            rest -= count
            try unsafe take(buffer.span.bytes.extracting(0..<count))
        }
    }
}

extension DiskDirectory {
    /// The first bytes of a file below, reached without following links.
    borrowing func readStart(of path: PathBytes, byteCount: Int, _ take: (RawSpan) throws -> Void) throws {
        let file = try file(path)
        defer { try? file.close() }
        try DiskFile.read(file, path: GoPath.text(path), byteCount: byteCount, mayHaveMore: true, take)
    }

    /// The bytes of a regular file below, reached without following links.
    package borrowing func bytes(of path: PathBytes, limitBytes: Int) throws -> [UInt8] {
        let name = self.path + "/" + GoPath.text(path)
        guard let status = try status(path) else { throw FileTreeError.changedWhileRead(path: name) }
        guard status.byteCount <= limitBytes else {
            throw FileTreeError.fileTooLarge(path: name, bytes: status.byteCount, limitBytes: limitBytes)
        }
        let file = try file(path)
        defer { try? file.close() }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(status.byteCount)
        try DiskFile.read(file, path: name, byteCount: status.byteCount) { piece in
            unsafe piece.withUnsafeBytes { unsafe bytes += $0 }
        }
        return bytes
    }
}

extension Hasher {
    mutating func update(_ bytes: RawSpan) { unsafe bytes.withUnsafeBytes { unsafe update($0) } }
}
