// Finds out whether another program has changed a directory of the store, such as a cleaner of old temporary files.

import Linux
import SystemPackage

enum StoredTree {
    /// - Parameter record: a file that was written after the last entry of `root`.
    static func isUnchanged(_ root: FilePath, since record: FilePath, skipsFiles: Bool = false) -> Bool {
        status(record).map { TreeChanges(of: root, after: $0.modified, skipsFiles: skipsFiles).isEmpty } ?? false
    }

    static func status(_ path: FilePath) -> FileStatus? {
        try? Kernel.status(FileName(path.string), at: Kernel.workingDirectory)
    }
}
