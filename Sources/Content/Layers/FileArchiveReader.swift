// Reads the regular files of a tar, one after the other.

// Safety: buffers live for one call.

/// The tar may be compressed with gzip. Nothing is unpacked, so a name is only text to the caller.
package final class FileArchiveReader {
    private let reader: TarReader
    private var size: Int64 = 0

    package init(_ source: ByteSource) throws {
        var limits = LayerLimits.standard
        // An archive of many images may be larger than any layer.
        limits.archiveBytes = .max
        reader = try TarReader(try Compression.undone(source, allowed: [.gzip], limits: limits), limits: limits)
    }

    /// Returns the name of the next regular file, or nil once the whole input has been read and checked.
    package func next() throws -> String? {
        while let entry = try reader.next() {
            guard entry.kind == .regular else { continue }
            size = entry.size
            return String(decoding: entry.path, as: UTF8.self)
        }
        try reader.finish()
        return nil
    }

    /// Gives the bytes of the file that `next` named.
    package func read(into sink: ([UInt8]) throws -> Void) throws {
        var count: Int64 = 0
        let hole = LayerError.damaged(reason: "a file is sparse or cut short")
        try unsafe reader.forEachPiece { piece, offset in
            guard offset == count else { throw hole }
            count += Int64(piece.count)
            try sink(unsafe Array(piece))
        }
        guard count == size else { throw hole }
    }
}
