// Finds out whether another program has changed a directory of the store, such as a cleaner of old temporary files.

import Layers
import Linux
import SystemPackage

enum StoredTree {
    /// Every write gives an entry a new ctime, and a removal gives one to its directory, so no contents are read.
    ///
    /// - Parameter record: a file that was written after the last entry of `root`.
    static func isUnchanged(_ root: FilePath, since record: FilePath) -> Bool {
        guard let written = try? Kernel.status(FileName(record.string), at: Kernel.workingDirectory) else {
            return false
        }
        return (try? hasEntry(changedAfter: written.modified, in: Directory(root))) == false
    }

    private static func hasEntry(changedAfter limit: FileTime, in root: Directory) throws -> Bool {
        var pending = [(parent: root, name: Array(".".utf8))]
        while let (parent, name) = pending.popLast() {
            guard let status = try parent.status(of: name), status.changed <= limit else { return true }
            guard status.kind == .directory else { continue }
            let directory = try parent.child(name)
            pending += try directory.names().map { (directory, $0) }
        }
        return false
    }
}
