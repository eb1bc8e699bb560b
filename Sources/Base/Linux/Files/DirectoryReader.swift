// Listing directories, many entries with each system call.
import CLinux
import Glibc

// Safety: the buffer belongs to one object; records of the kernel are read within the bytes that it said it wrote.

package struct DirectoryEntry: Sendable {
    package let name: [UInt8]
    package let inode: UInt64
    /// Nil where the file system does not say.
    package let kind: FileStatus.Kind?
}

/// A buffer for getdents64(2), which one thread uses for any number of directories.
@safe package final class DirectoryReader {
    /// linux_dirent64: inode 8, offset 8, length 2, kind 1, then the name and zero bytes.
    private static let nameOffset = 19
    private static let recordBytesMin = 24

    private let buffer: UnsafeMutableRawBufferPointer

    package init(bufferBytes: Int = 32 << 10) { unsafe buffer = .allocate(byteCount: bufferBytes, alignment: 8) }

    deinit { unsafe buffer.deallocate() }

    /// The entries from the handle's offset on, in no order, without `.` and `..`; nil at the end. Throws ENOENT when the
    /// directory itself was removed.
    package func next(in directory: Handle) throws(SystemError) -> [DirectoryEntry]? {
        let count = unsafe linux_folder_entries(directory.raw, buffer.baseAddress, buffer.count)
        guard try Kernel.checkShim(CInt(count), "list", ".") > 0 else { return nil }
        var entries: [DirectoryEntry] = []
        entries.reserveCapacity(count / Self.recordBytesMin)
        var start = 0
        while start + Self.nameOffset < count {
            let length = Int(unsafe buffer.loadUnaligned(fromByteOffset: start + 16, as: UInt16.self))
            guard length > Self.nameOffset, start + length <= count else {
                throw SystemError(call: "list", path: ".", code: EIO)
            }
            defer { start += length }
            let name = unsafe buffer[start + Self.nameOffset..<start + length].prefix { $0 != 0 }
            let isItselfOrParent = unsafe name.count <= 2 && name.allSatisfy { $0 == UInt8(ascii: ".") }
            if isItselfOrParent { continue }
            // A DT_ constant is the type bits of a mode, shifted.
            let kind = FileStatus.Kind(mode: UInt32(unsafe buffer[start + 18]) << 12)
            let inode = unsafe buffer.loadUnaligned(fromByteOffset: start, as: UInt64.self)
            let bytes = unsafe [UInt8](UnsafeMutableRawBufferPointer(rebasing: name))
            entries.append(DirectoryEntry(name: bytes, inode: inode, kind: kind))
        }
        return entries
    }
}

extension Kernel {
    /// The entries of a directory, in no order; none when it was removed. Reading stops when there are more than
    /// `countMax`, and the caller sees that by the count.
    package static func entries(
        in directory: Handle, stoppingAfter countMax: Int = .max
    ) throws(SystemError) -> [DirectoryEntry] {
        var entries: [DirectoryEntry] = []
        do throws(SystemError) {
            // A second description, as listing moves the offset.
            let again = try openDirectory(.itself, at: directory)
            let reader = DirectoryReader()
            while entries.count <= countMax, let next = try reader.next(in: again) {
                if entries.isEmpty { entries = next } else { entries += next }
            }
        } catch {
            guard error.code == ENOENT else { throw SystemError(call: "list", name: .itself, code: error.code) }
        }
        return entries
    }

    /// Names in a directory, in byte order.
    package static func names(in directory: Handle) throws(SystemError) -> [FileName] {
        var names: [FileName] = []
        for entry in try entries(in: directory) { names.append(try FileName(bytes: entry.name)) }
        return names.sorted(by: <)
    }
}
