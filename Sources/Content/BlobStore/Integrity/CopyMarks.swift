// Reads the marks with which releases up to 0.4.0 detected damage to a copy of a cache mount.
import Linux
import SystemPackage

/// The marks are two files beside the copy. `COPY.unsynced` holds the boot ID from before the first write until the
/// writes are on the disk. `COPY.released` has the time of the last writer's end.
package struct CopyMarks: Sendable {
    static let suffixes = [".unsynced", ".released"]
    private static let bootBytesMax = 64

    private let files: FilePath
    private let unsynced: FilePath
    private let released: FilePath

    package init(of copy: String, in folder: CacheMountDirectory) {
        files = folder.path.appending(copy)
        unsynced = folder.path.appending(copy + Self.suffixes[0])
        released = folder.path.appending(copy + Self.suffixes[1])
    }

    /// Whether the host went down before the last writes were synced, or another program has changed a file. A copy of
    /// the whole store has new ctimes, which the mark's own shows.
    package var showDamage: Bool {
        if let boot = try? Disk.read(unsynced, atMost: Self.bootBytesMax), boot != Array(Boot.current.utf8) {
            return true
        }
        guard let mark = StoredTree.status(released), mark.changed == mark.modified else { return false }
        return !TreeChanges(of: files, after: mark.modified).isEmpty
    }
}
