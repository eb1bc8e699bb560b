// Appends the pieces of files to a new pack in the order in which they come, and hashes them meanwhile.
import Digests
import Linux
package import SystemPackage

package final class PackWriter {
    /// A class, because a dictionary holds only copyable values.
    private final class OpenFile {
        var hasher = Hasher(.sha256)
        var extents: [Range<Int>] = []
    }

    private static let bufferBytes = 1 << 20

    package let pack: Pack
    package private(set) var byteCount = 0
    private let handle: Handle
    private var buffer: [UInt8] = []
    private var open: [Int: OpenFile] = [:]

    package init(creating path: FilePath) throws {
        let file: FileDescriptor
        do {
            file = try .open(
                path, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite)
        } catch let error as Errno {
            throw DiskDirectory.failure("creating", path.string, error)
        }
        handle = Handle(owning: file.rawValue)
        pack = Pack(path)
    }

    package func append(_ bytes: [UInt8], to id: Int) throws(FileTreeError) {
        let file = open[id] ?? OpenFile()
        open[id] = file
        file.hasher.update(bytes)
        let start = file.extents.last?.upperBound == byteCount ? file.extents.removeLast().lowerBound : byteCount
        byteCount += bytes.count
        file.extents.append(start..<byteCount)
        buffer += bytes
        if buffer.count >= Self.bufferBytes { try flush() }
    }

    /// Nil when it got no piece. The file can be read after the next `flush`.
    package func end(_ id: Int) -> PackedFile? {
        guard let file = open.removeValue(forKey: id) else { return nil }
        return PackedFile(pack: pack, extents: file.extents, digest: ContentDigest(finishing: &file.hasher))
    }

    package func flush() throws(FileTreeError) {
        do { try Kernel.writeAll(buffer, to: handle) } catch {
            throw DiskDirectory.failure("writing", pack.path.string, error.reason)
        }
        buffer.removeAll(keepingCapacity: true)
    }
}
