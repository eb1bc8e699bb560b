// A temporary file that holds the bytes of many files, and the reader of those bytes.
import Linux
package import SystemPackage

// Safety: the buffer is an array of the reader; the pieces handed out are spans of it.

/// Removes its file when the last reference to it goes. The file is open only while it is written or read.
package final class Pack: Sendable {
    package let path: FilePath

    init(_ path: FilePath) { self.path = path }

    deinit { try? Kernel.remove(FileName(path.string), at: Kernel.workingDirectory) }
}

package struct PackedFile: Sendable {
    package let pack: Pack
    /// Several where its pieces came between those of other files.
    let extents: [Range<Int>]
    let digest: ContentDigest

    package var byteCount: Int { extents.reduce(0) { $0 + $1.count } }
}

/// Keeps the last pack open, since files that follow each other are mostly in the same one.
struct PackReader {
    private var open: (pack: Pack, handle: Handle)?
    private var buffer = [UInt8](repeating: 0, count: 128 << 10)

    mutating func read(_ file: PackedFile, _ take: (RawSpan) throws -> Void) throws {
        let path = file.pack.path.string
        let handle = try open.flatMap { $0.pack === file.pack ? $0.handle : nil } ?? Handle.open(path: path)
        open = (file.pack, handle)
        for var rest in file.extents {
            while !rest.isEmpty {
                let count: Int
                do {
                    count = try unsafe buffer.withUnsafeMutableBytes { room in
                        try unsafe handle.descriptor.read(
                            fromAbsoluteOffset: Int64(rest.lowerBound),
                            into: UnsafeMutableRawBufferPointer(rebasing: room.prefix(rest.count)))
                    }
                } catch let error as Errno {
                    throw DiskDirectory.failure("reading", path, error)
                }
                guard count > 0 else { throw FileTreeError.changedWhileRead(path: path) }
                rest = rest.dropFirst(count)
                try unsafe take(buffer.span.bytes.extracting(0..<count))
            }
        }
    }
}
