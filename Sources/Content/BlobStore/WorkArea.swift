// Gives each process a directory for its unfinished files, so that a killed process leaves them all in one place.
import Layers
import Linux
package import SystemPackage

/// A work area is the directory `run/<pid>-<random>/`. It counts as alive while the lock on its file `lock` is held.
package final class WorkArea: Sendable {
    package let path: FilePath
    private let lock: FileLock

    private init(path: FilePath, lock: FileLock) {
        self.path = path
        self.lock = lock
    }

    static let lockName = "lock"

    /// The gate, which `reapDead` also takes, keeps others from seeing the area before it is locked.
    static func make(in run: FilePath) throws -> WorkArea {
        let gate = try FileLock.wait(run.appending(gateName)) {}
        defer { withExtendedLifetime(gate) {} }
        let path = run.appending("\(ProcessNumber.current)-\(Random.name())")
        try Disk.makeDirectory(path)
        // Every layer and context is created below it.
        try InheritedPermissions.reset(Directory(path))
        guard let lock = try FileLock.take(path.appending(lockName)) else {
            throw StoreError.busy(what: path.string)
        }
        return WorkArea(path: path, lock: lock)
    }

    static let gateName = ".gate"

    /// Returns an unused path in the area.
    package func temporaryPath(_ kind: String) -> FilePath { path.appending("\(kind)-\(Random.name())") }

    /// Removes the area with all that is in it. Its owner calls this at its end; after a crash a later process does.
    package func close() throws { try Self.remove(path) }

    /// The lock file is removed last and under the gate, because an area without it looks abandoned.
    static func remove(_ path: FilePath) throws {
        let lockName = Array(lockName.utf8)
        for name in try Directory(path).names() where name != lockName {
            try TreeRemoval.remove(path.appending(String(decoding: name, as: UTF8.self)))
        }
        let gate = try FileLock.wait(path.removingLastComponent().appending(gateName)) {}
        defer { withExtendedLifetime(gate) {} }
        try TreeRemoval.remove(path)
    }
}

/// This is the work area of a dead process. No other process takes it over while this object lives.
package final class AbandonedArea: Sendable {
    package let path: FilePath
    private let lock: FileLock

    private init(path: FilePath, lock: FileLock) {
        self.path = path
        self.lock = lock
    }

    /// Areas whose lock is free.
    static func all(in run: FilePath) throws -> [AbandonedArea] {
        let gate = try FileLock.wait(run.appending(WorkArea.gateName)) {}
        defer { withExtendedLifetime(gate) {} }
        var found: [AbandonedArea] = []
        for name in try Directory(run).names().sorted(by: { $0.precedes($1) }) where !name.starts(with: ".".utf8) {
            let path = run.appending(String(decoding: name, as: UTF8.self))
            guard Disk.isDirectory(path), let lock = try FileLock.take(path.appending(WorkArea.lockName)) else {
                continue
            }
            found.append(AbandonedArea(path: path, lock: lock))
        }
        return found
    }

    /// Removes what the dead process left.
    package func remove() throws { try WorkArea.remove(path) }
}
