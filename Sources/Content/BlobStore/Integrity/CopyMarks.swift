// Detects that a crash of the host or another program has changed a copy of a cache mount.
package import Digests
import Linux
import SystemPackage

/// The marks are two files beside the copy. `COPY.unsynced` holds the boot ID from before the first write until the
/// writes are on the disk. `COPY.released` exists while nobody may write, and has the time of the last writer's end.
/// The caller holds the lock of the copy's record.
package struct CopyMarks: Sendable {
    static let suffixes = [".unsynced", ".released"]
    private static let bootBytesMax = 64

    private let folder: CacheMountDirectory
    private let copy: String
    private let files: FilePath
    private let unsynced: FilePath
    private let released: FilePath

    package init(of copy: String, in folder: CacheMountDirectory) {
        self.folder = folder
        self.copy = copy
        files = folder.path.appending(copy)
        unsynced = folder.path.appending(copy + Self.suffixes[0])
        released = folder.path.appending(copy + Self.suffixes[1])
    }

    package var exist: Bool { Disk.status(unsynced) != nil || Disk.status(released) != nil }

    /// The host went down before the last writes were synced, so any file may be empty.
    package var mayHaveLostWrites: Bool {
        (try? Disk.read(unsynced, atMost: Self.bootBytesMax)).map { $0 != Array(Boot.current.utf8) } ?? false
    }

    /// Walks through the copy. A copy of the whole store has new ctimes, which the mark's own shows.
    package func findsChange() -> Bool {
        guard let mark = StoredTree.status(released) else { return false }
        guard mark.changed == mark.modified else {
            Disk.noteUse(released)
            return false
        }
        return !TreeChanges(of: files, after: mark.modified).isEmpty
    }

    package func beginWrites() throws {
        try Disk.remove(released)
        guard try Disk.read(unsynced, atMost: Self.bootBytesMax) != Array(Boot.current.utf8) else { return }
        try Disk.remove(unsynced)
        try Disk.write(Array(Boot.current.utf8), to: unsynced)
        // Syncing the directory entry is enough: a mark that lost its contents does not match the boot ID either.
        try Disk.sync(folder.path)
    }

    /// Call this when nobody uses the copy any more. The copy is synced in the background, and `Store.close` waits for
    /// that.
    ///
    /// - Parameter key: identifies the cache's record.
    package func endWrites(key: BlobDigest) throws {
        guard let began = StoredTree.status(unsynced)?.modified, !mayHaveLostWrites else { return }
        if Disk.status(released) == nil { try Disk.write([], to: released) }
        guard let mark = StoredTree.status(released) else { return }
        folder.syncs.start { [self] in
            // A write in the clock tick of the mark has the same time.
            let changes = TreeChanges(of: files, after: FileTime(seconds: began.seconds - 1))
            // An older record or note beside newer files would hide an overwrite, or a changed input.
            guard (try? changes.sync()) != nil, (try? folder.sync(copy, key: key)) != nil else { return }
            try? folder.withLock(key) {
                let now = StoredTree.status(released)
                if now?.identity == mark.identity, now?.modified == mark.modified { try Disk.remove(unsynced) }
            }
        }
    }
}
