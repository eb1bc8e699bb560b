// Lets a cleanup tell that an earlier one on this host was killed, and is not just paused.
import Linux
package import SystemPackage

/// A cleanup locks this file while it runs. It is only an optimization: without it, the tags of a killed run stay until
/// they expire.
package struct CleanupLockFile: Sendable {
    private let directory: FilePath
    private let lock: Flock?

    /// - Parameter home: werf's home directory.
    package init(_ id: CleanupID, home: FilePath) {
        directory = home.appending("service").appending("cleanups")
        _ = try? Kernel.ensureDirectoryAndParents(directory, mode: 0o755)
        let path = directory.appending(id.description)
        let lock = try? Flock(path)
        self.lock = (try? lock?.take()) == true ? lock : nil
        // A file without its lock would say that this run is dead.
        if self.lock == nil { remove(id) }
    }

    package func isDead(_ id: CleanupID) -> Bool {
        let path = directory.appending(id.description)
        guard let file = try? FileDescriptor.open(path, .readOnly, options: .closeOnExec) else { return false }
        try? file.close()
        return (try? Flock(path).take()) == true
    }

    /// Call it when the run's tags are gone.
    package func remove(_ id: CleanupID) {
        try? Kernel.removeTree(try FileName(directory.appending(id.description).string))
    }
}
