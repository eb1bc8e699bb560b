// Finds out whether another program, such as a cleaner of old temporary files, has changed a directory of the store.

import Linux
import SystemPackage

/// The test compares the times of a tree's entries with that of a record that was written after them. A tree without
/// its record counts as changed.
enum StoredTree {
    /// - Parameter record: a file that was written after the last entry of `root`.
    static func isUnchanged(_ root: FilePath, since record: FilePath, skipsFiles: Bool = false) -> Bool {
        status(record).map { TreeChanges(of: root, after: $0.modified, skipsFiles: skipsFiles).isEmpty } ?? false
    }

    static func status(_ path: FilePath) -> FileStatus? {
        try? Kernel.status(FileName(path.string), at: Kernel.workingDirectory)
    }
}
