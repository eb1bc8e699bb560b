// Records in which update each file of a tree first appeared, so that a later update can tell whose files changed.
package import Layers
package import Linux
import Wire

/// The inventory keeps paths and contents as short hashes, and leaves out directories.
package struct TreeInventory: Equatable, Sendable {
    private struct File: Equatable, Sendable {
        /// Nil while a running process may still be writing it: it can then change or vanish without counting.
        var content: UInt64?
        let addedIn: Int64
        /// Of its inode, size and ctime when `content` was read, and 0 if that is unknown. Its bits are inverted if the file could
        /// still change within the same tick of the file system's clock: then it must be read again.
        var stamp: UInt64 = 0
    }

    package struct Changes: Equatable, Sendable {
        /// The earliest update that added a file which is now changed or gone.
        package var oldestOverwritten: Int64?
        /// The latest modification time of any entry; nil for an empty tree.
        package var newest: FileTime?
        /// The latest time at which a file may have been written again with its old content. A process that read it
        /// meanwhile may have seen a part.
        package var rewrittenAt: FileTime?

        package init(oldestOverwritten: Int64?, newest: FileTime?, rewrittenAt: FileTime? = nil) {
            self.oldestOverwritten = oldestOverwritten
            self.newest = newest
            self.rewrittenAt = rewrittenAt
        }
    }

    /// What npm, pip, cargo, go, apt, Gradle and Maven keep about their own use of a cache, and change in every run.
    private static let bookkeeping = Set(
        """
        _logs _update-notifier-last-checked selfcheck .global-cache .rustc_info.json trim.txt pkgcache.bin srcpkgcache.bin \
        journal-1 gc.properties resolver-status.properties
        """.split(separator: " ").map { Array($0.utf8) })

    private static let hashDigitsMin = 32
    /// The most by which the kernel's file times lag behind the system's clock.
    package static let tickNanoseconds: Int64 = 20_000_000

    /// Counts the updates.
    package private(set) var number: Int64 = 0
    private var files: [UInt64: File] = [:]

    package init() {}

    /// - Parameter busySince: the start of the oldest process whose unfinished files must not count.
    package mutating func update(from root: Directory, as number: Int64, busySince: FileTime? = nil) throws -> Changes {
        let reader = ShortHash.Reader()
        var oldest: Int64?
        var rewrittenAt: FileTime?
        var old = files
        var new: [UInt64: File] = [:]
        let newest = try Self.walk(root) { entry, path, stamp, isSettled in
            let known = old[path]
            var file = File(
                content: known?.content, addedIn: known?.addedIn ?? number, stamp: isSettled ? stamp : ~stamp)
            let isUnfinished = known?.content == nil && busySince.map { entry.status.changed >= $0 } == true
            if isUnfinished {
                file.stamp = 0
            } else if !isSettled || stamp != known?.stamp {
                file.content = try reader.of(entry)
            }
            if let known, known.content != nil, known.stamp != stamp, known.stamp != ~stamp, !Self.isUseRecord(entry) {
                let latest = Self.endOfTick(entry.status.changed)
                rewrittenAt = max(rewrittenAt ?? latest, latest)
            }
            if known?.content == nil || known?.content == file.content { old[path] = nil }
            new[path] = file
        }
        for file in old.values where file.content != nil { oldest = min(oldest ?? file.addedIn, file.addedIn) }
        self.number = number
        files = new
        return Changes(oldestOverwritten: oldest, newest: newest, rewrittenAt: rewrittenAt)
    }

    /// Go and sccache name their entries by a hash, and set an entry's mtime to the present when they use it. A write
    /// makes mtime and ctime equal; a time that the program supplies is only close to the ctime.
    private static func isUseRecord(_ entry: TreeWalk.Entry) -> Bool {
        let modified = entry.status.modified
        let changed = entry.status.changed
        return modified != changed && (changed.seconds - 1...changed.seconds + 1).contains(modified.seconds)
            && entry.name.prefix { Character(Unicode.Scalar($0)).isHexDigit }.count >= hashDigitsMin
    }

    /// For a tree that was just made equal to the one that this describes. No file is read.
    package mutating func adopt(_ root: Directory) throws {
        _ = try Self.walk(root) { _, path, stamp, isSettled in files[path]?.stamp = isSettled ? stamp : ~stamp }
    }

    private static func walk(
        _ root: Directory, visit: (TreeWalk.Entry, _ path: UInt64, _ stamp: UInt64, _ isSettled: Bool) throws -> Void
    ) throws -> FileTime? {
        let start = FileTime.present
        var newest: FileTime?
        try TreeWalk.run(root) { entry in
            newest = max(newest ?? entry.status.modified, entry.status.modified)
            guard !bookkeeping.contains(entry.name) else { return false }
            guard entry.status.kind != .directory, entry.status.kind != .socket else { return true }
            try visit(entry, ShortHash.of(entry.path), stamp(of: entry.status), endOfTick(entry.status.changed) < start)
            return true
        }
        return newest
    }

    /// A truncation can show its new size before its new ctime.
    private static func stamp(of status: FileStatus) -> UInt64 {
        let identity = status.identity.inode &* 0x9e37_79b9_7f4a_7c15 ^ UInt64(status.size) &* 0xc2b2_ae3d_27d4_eb4f
        return UInt64(truncatingIfNeeded: status.changed.unixNanoseconds) ^ identity
    }

    /// A file system's clock advances in ticks, so a change until this time may still get the ctime `changed`.
    private static func endOfTick(_ changed: FileTime) -> FileTime {
        FileTime(
            unixNanoseconds: changed.unixNanoseconds + (changed.nanoseconds == 0 ? 2_000_000_000 : tickNanoseconds))
    }
}

/// All are varints: the number, then for each file its path, its content or 0, its update and its stamp.
extension TreeInventory {
    /// - Parameter withStamps: false for another host, where they mean nothing.
    package func encoded(withStamps: Bool) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(varint: UInt64(number))
        for (path, file) in files {
            for value in [path, file.content ?? 0, UInt64(file.addedIn), withStamps ? file.stamp : 0] {
                bytes.append(varint: value)
            }
        }
        return bytes
    }

    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        number = try reader.number()
        while !reader.isAtEnd {
            let path = try reader.varint()
            let content = try reader.varint()
            files[path] = File(
                content: content == 0 ? nil : content, addedIn: try reader.number(), stamp: try reader.varint())
        }
    }
}
