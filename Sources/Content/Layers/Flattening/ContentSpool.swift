// The bytes of layers' files in one unnamed file, so that they can be read in another order than that of their archives.
import Digests
import Glibc
import Linux
import SystemPackage

// Safety: a piece of a file is written, or handed on, within the call that gives it.

final class ContentSpool {
    private let file: OpenFile
    private let limits: LayerLimits
    private var end: Int64 = 0
    private var buffer = [UInt8](repeating: 0, count: Kernel.chunkBytes)

    /// The file at `path` loses its name at once.
    init(at path: FilePath, limits: LayerLimits) throws {
        let directory = try Directory(path.removingLastComponent())
        let name = path.lastComponent?.string ?? ""
        file = try directory.makeFile(Array(name.utf8))
        try directory.remove(Array(name.utf8))
        self.limits = limits
    }

    /// The entries of a layer, each with the offset of its bytes. Nothing is returned of a layer with another diff ID.
    func read(
        _ source: ByteSource, expecting diffID: BlobDigest, checkpoint: Checkpoint
    ) throws -> [(entry: TarEntry, offset: Int64)] {
        let plain = try Compression.undone(source, allowed: Compression.ofLayers, limits: limits)
        let counter = TarCounter()
        let hashed = counter.counting(plain)
        let reader = try TarReader(hashed, limits: limits)
        let start = end
        var entries: [(entry: TarEntry, offset: Int64)] = []
        while let entry = try reader.next() {
            try checkpoint()
            guard entries.count < limits.entries else { throw exceeded("the number of entries", limits.entries, entry) }
            entries.append((entry, end))
            guard entry.kind == .regular else { continue }
            guard entry.size >= 0, entry.size <= limits.archiveBytes - (end - start) else {
                throw exceeded("the size of its files in bytes", limits.archiveBytes, entry)
            }
            try append(entry, from: reader, checkpoint)
        }
        try reader.finish()
        let actual = counter.finish()
        guard actual == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: actual) }
        // The last file may end in a hole.
        try file.setSize(end)
        return entries
    }

    private func append(_ entry: TarEntry, from reader: TarReader, _ checkpoint: Checkpoint) throws {
        // Reserved first: the holes of a later file must not show what a failed read left.
        let start = end
        end += entry.size
        try unsafe reader.forEachPiece { piece, offset in
            try checkpoint()
            guard offset >= 0, offset <= entry.size - Int64(piece.count) else {
                throw LayerError.damaged(reason: "a file has more data than its header declares")
            }
            try unsafe file.write(piece, at: start + offset)
        }
    }

    /// Gives `size` bytes from `offset` on, in order, each piece with its position in the file.
    func forEachPiece(at offset: Int64, size: Int64, _ body: (UnsafeRawBufferPointer, Int64) throws -> Void) throws {
        var done: Int64 = 0
        while done < size {
            let wanted = Int(min(Int64(buffer.count), size - done))
            let count = unsafe pread(file.descriptor, &buffer, wanted, off_t(offset + done))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw file.failure("read", count == 0 ? EIO : errno) }
            try unsafe buffer[..<count].withUnsafeBytes { try unsafe body($0, done) }
            done += Int64(count)
        }
    }

    private func exceeded(_ limit: String, _ allowed: Int64, _ entry: TarEntry) -> LayerError {
        .exceeded(limit: limit, allowed: allowed, entry: PathText.printable(entry.path))
    }
}
