// The entries of a directory tree that changed after a time, found by their ctimes.
import Glibc
package import SystemPackage

/// Every write gives an entry a new ctime, which no program can set, and a removal gives one to its directory. So no contents
/// are read. A new hard link and a copy of the tree also count as changes.
package struct TreeChanges {
    /// Beyond so many entries, one sync of the file system is faster than one for each.
    private static let singleSyncsMax = 32

    private let root: FilePath
    private let limit: FileTime
    private let skipsFiles: Bool

    /// - Parameters:
    ///   - root: may be a file.
    ///   - skipsFiles: only entries that were added to or removed from a directory count.
    package init(of root: FilePath, after limit: FileTime, skipsFiles: Bool = false) {
        self.root = root
        self.limit = limit
        self.skipsFiles = skipsFiles
    }

    /// False also when the tree can't be read.
    package var isEmpty: Bool { (try? allSatisfy { _ in false }) == true }

    /// Puts the changed entries on the disk.
    package func sync() throws(SystemError) {
        var changed: [Handle] = []
        let isFew = try allSatisfy { entry throws(SystemError) in
            // A link or a device has no contents, and is synced with its directory.
            guard entry.status.kind == .regular || entry.status.kind == .directory else { return true }
            changed.append(try Kernel.open(entry.name, at: entry.parent, flags: O_RDONLY | O_NOFOLLOW | O_NONBLOCK))
            return changed.count <= Self.singleSyncsMax
        }
        guard isFew else { return try changed[0].syncFileSystem() }
        for file in changed { try Kernel.check(fsync(file.raw), "sync", root.string) }
        withExtendedLifetime(changed) {}
    }

    /// Calls `accept` with each changed entry, until it gives false.
    private func allSatisfy(_ accept: (TreeScan.Entry) throws(SystemError) -> Bool) throws(SystemError) -> Bool {
        var scan = try TreeScan(of: root.string) { !skipsFiles || $0.kind == .directory || $0.kind == nil }
        while let entry = try scan.next() {
            guard entry.status.changed > limit, entry.status.kind == .directory || !skipsFiles else { continue }
            if try !accept(entry) { return false }
        }
        return true
    }
}
