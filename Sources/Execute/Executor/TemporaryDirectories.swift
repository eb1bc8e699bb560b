// Keeps the `tmp_dir` mounts on this host.
import BlobStore
import Fetching
import Linux
import Synchronization
import SystemPackage

/// `TemporaryDirectories` lends each directory to one stage at a time. The directories are in the process's work area,
/// which is removed at its end or after a crash.
package final class TemporaryDirectories: Sendable {
    /// `Key` identifies a directory. Partitions share none.
    package struct Key: Hashable, Sendable {
        let partition: String
        let id: String

        package init(partition: String, id: String) {
            self.partition = partition
            self.id = id
        }
    }

    /// `Lease` is one stage's use of a directory. Unless the stage commits, the directory is removed with the lease: a
    /// retry must not see what a failed run left.
    final class Lease: Sendable {
        let path: FilePath
        private let key: Key
        private let owner: TemporaryDirectories
        private let isCommitted = Mutex(false)

        fileprivate init(_ path: FilePath, _ key: Key, _ owner: TemporaryDirectories) {
            self.path = path
            self.key = key
            self.owner = owner
        }

        func commit() { isCommitted.withLock { $0 = true } }

        deinit { owner.release(key, path, isCommitted: isCommitted.withLock { $0 }) }
    }

    private struct Entry {
        let path: FilePath
        var isInUse = true
    }

    private let store: Store
    private let entries = Mutex<[Key: Entry]>([:])

    init(store: Store) { self.store = store }

    /// Without `mustExist` the directory is a new, empty one. Nil when it must exist and no finished stage has left it.
    func take(_ key: Key, mustExist: Bool) throws -> Lease? {
        guard !mustExist else {
            let path = entries.withLock { entries -> FilePath? in
                guard entries[key]?.isInUse == false else { return nil }
                entries[key]?.isInUse = true
                return entries[key]?.path
            }
            return path.map { Lease($0, key, self) }
        }
        let path = store.work.temporaryPath("tmp_dir")
        try HostDirectory.make(path)
        // It often stands for /tmp, where programs write after dropping root.
        try HostDirectory.setMode(path, 0o1777)
        let replaced = entries.withLock { $0.updateValue(Entry(path: path), forKey: key) }
        if let replaced, !replaced.isInUse { HostDirectory.removeTree(replaced.path) }
        return Lease(path, key, self)
    }

    /// Blocks. A directory that is in use is removed when its stage ends.
    package func remove(_ key: Key) {
        guard let entry = entries.withLock({ $0.removeValue(forKey: key) }), !entry.isInUse else { return }
        HostDirectory.removeTree(entry.path)
    }

    private func release(_ key: Key, _ path: FilePath, isCommitted: Bool) {
        let isKept = entries.withLock { entries in
            guard entries[key]?.path == path else { return false }
            entries[key] = isCommitted ? Entry(path: path, isInUse: false) : nil
            return isCommitted
        }
        if !isKept { HostDirectory.removeTree(path) }
    }
}
