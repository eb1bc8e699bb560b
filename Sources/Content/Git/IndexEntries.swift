// The entries of git's index file, as far as they tell whether git's own stat check can be trusted for them.
package import FileTrees
import Glibc
import SystemPackage

/// Git compares times in whole seconds, and re-reads a file only when its mtime is as new as the index. An edit that
/// keeps the size and restores an older mtime within the second of the recorded ctime therefore stays hidden from git
/// for good. The index has the nanoseconds that tell (gitformat-index(5), versions 2 to 4).
package struct IndexEntries {
    package struct Entry {
        package let path: PathBytes
        let mode: UInt32
        /// Few entries are ever asked for their id.
        fileprivate let idBytes: ArraySlice<UInt8>
        /// Seconds in the upper half, nanoseconds in the lower.
        let changed: UInt64
        let isAssumedUnchanged: Bool

        package var id: ObjectID? { ObjectID(bytes: idBytes) }
    }

    /// Those whose ctime and mtime lie in different seconds, and those that git never checks. A fresh checkout has none.
    package private(set) var candidates: [Entry] = []
    /// Those without a conflict.
    package private(set) var submodules: [(path: PathBytes, commit: ObjectID)] = []
    /// Most entries are in another file (`core.splitIndex`), and are not seen here.
    private(set) var isSplit = false
    /// In the form of `Entry.changed`.
    private let written: UInt64

    /// Nil when there is no index, or one that this does not understand: git then says what is wrong with it.
    init?(at path: FilePath, idBytes: Int) {
        guard let file = try? IndexFile(path), let bytes = try? file.bytes() else { return nil }
        self.init(bytes, idBytes: idBytes, written: Self.packed(file.modified))
    }

    package init?(_ bytes: [UInt8], idBytes: Int, written: UInt64 = 0) {
        self.written = written
        guard parse(bytes, idBytes: idBytes) else { return nil }
    }

    /// Whether the index at `path` may hide changes from git. In a copied work tree that takes a look at every file.
    static func isUnreliable(at path: FilePath, idBytes: Int, in workTree: FilePath) -> Bool {
        guard let entries = IndexEntries(at: path, idBytes: idBytes) else { return false }
        return entries.isSplit || entries.unreliable(in: workTree).contains { !$0.isAssumedUnchanged }
    }

    /// The entries whose files may have changed although git would call them clean.
    func unreliable(in workTree: FilePath) -> [Entry] {
        guard !candidates.isEmpty else { return [] }
        // After `cp -a` or an unpacked archive every file is a candidate: the way to the work tree is walked once.
        guard let top = try? FileDescriptor.open(workTree, .readOnly, options: [.directory, .closeOnExec]) else {
            return candidates
        }
        defer { try? top.close() }
        var name: [CChar] = []
        return candidates.filter { entry in
            if entry.isAssumedUnchanged { return true }
            name.removeAll(keepingCapacity: true)
            name += entry.path.lazy.map { CChar(bitPattern: $0) }
            name.append(0)
            var status = stat()
            guard unsafe fstatat(top.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return false }
            let changed = Self.packed(status.st_ctim)
            // Git sees another second by itself. A ctime as new as the index may be shared by a later edit.
            return changed >> 32 == entry.changed >> 32 && (changed != entry.changed || changed >= written)
        }
    }

    private static func packed(_ time: timespec) -> UInt64 {
        UInt64(UInt32(truncatingIfNeeded: time.tv_sec)) << 32 | UInt64(UInt32(truncatingIfNeeded: time.tv_nsec))
    }

    private mutating func parse(_ bytes: [UInt8], idBytes: Int) -> Bool {
        func number(_ offset: Int, _ count: Int) -> UInt64 {
            var number: UInt64 = 0
            for index in offset..<offset + count { number = number << 8 | UInt64(bytes[index]) }
            return number
        }
        guard bytes.count >= 12, bytes.starts(with: "DIRC".utf8), (2...4).contains(number(4, 4)) else { return false }
        let isCompressed = number(4, 4) == 4
        var offset = 12
        var path: PathBytes = []
        for _ in 0..<number(8, 4) {
            let start = offset
            offset += 40 + idBytes + 2
            guard offset + 2 <= bytes.count else { return false }
            let flags = number(offset - 2, 2)
            var extendedFlags: UInt64 = 0
            if flags & 0x4000 != 0 {
                extendedFlags = number(offset, 2)
                offset = offset + 2
            }
            guard let dropped = isCompressed ? Self.varint(bytes, &offset) : 0, dropped <= path.count,
                let end = bytes[offset...].firstIndex(of: 0)
            else { return false }
            let stored = bytes[offset..<end]
            // Only in version 4 does an entry need the path of the one before it.
            if isCompressed { path.replaceSubrange((path.count - dropped)..., with: stored) }
            offset = isCompressed ? end + 1 : start + (end - start + 8) & ~7
            let mode = UInt32(number(start + 24, 4))
            if mode == 0o160000, flags & 0x3000 == 0, let id = ObjectID(bytes: bytes[start + 40..<start + 40 + idBytes])
            {
                submodules.append((isCompressed ? path : PathBytes(stored), id))
            }
            let isAssumedUnchanged = flags & 0x8000 != 0
            // Conflicts, sparse and intended entries, and submodules are not decided by stat data.
            guard isAssumedUnchanged || number(start, 4) != number(start + 8, 4), flags & 0x3000 == 0,
                extendedFlags == 0, !(path.isEmpty && stored.isEmpty),
                mode & S_IFMT == S_IFREG || mode & S_IFMT == S_IFLNK
            else { continue }
            candidates.append(
                Entry(
                    path: isCompressed ? path : PathBytes(stored), mode: mode,
                    idBytes: bytes[start + 40..<start + 40 + idBytes], changed: number(start, 8),
                    isAssumedUnchanged: isAssumedUnchanged)
            )
        }
        while offset + 8 + idBytes <= bytes.count {
            if bytes[offset...].starts(with: "link".utf8) { isSplit = true }
            offset += 8 + Int(number(offset + 4, 4))
        }
        return true
    }

    /// Git's offset encoding; nil beyond the end, or beyond the length of any path.
    private static func varint(_ bytes: [UInt8], _ offset: inout Int) -> Int? {
        var value = -1
        while offset < bytes.count, value < 1 << 24 {
            let byte = bytes[offset]
            offset += 1
            value = (value + 1) << 7 | Int(byte & 0x7F)
            if byte < 0x80 { return value }
        }
        return nil
    }
}

/// An open index: its time and its bytes belong together, even when git replaces the file meanwhile.
final class IndexFile {
    private let file: FileDescriptor
    private let byteCount: Int
    let modified: timespec

    init(_ path: FilePath) throws {
        file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking])
        var status = stat()
        _ = unsafe fstat(file.rawValue, &status)
        byteCount = Int(status.st_size)
        modified = status.st_mtim
    }

    deinit { try? file.close() }

    func bytes() throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: byteCount)
        var done = 0
        while done < byteCount {
            let count = try unsafe bytes.withUnsafeMutableBytes {
                try unsafe file.read(into: UnsafeMutableRawBufferPointer(rebasing: $0[done...]))
            }
            guard count > 0 else { throw Errno.ioError }
            done += count
        }
        return bytes
    }
}
