// Locks a file of the store against other threads and processes.
import Glibc
import Linux
import SystemPackage

/// The lock is held as long as this value lives. Its holder may remove the lock's file.
final class FileLock: Sendable {
    private let flock: Flock
    private let path: FilePath

    /// How long to sleep between two tries, in microseconds.
    private static let pauseMicroseconds: UInt32 = 5_000

    private init(_ flock: Flock, _ path: FilePath) {
        self.flock = flock
        self.path = path
    }

    /// Waits until the lock is free; `checkpoint` may end the waiting.
    static func wait(
        _ path: FilePath, _ kind: Flock.Kind = .exclusive, checkpoint: () throws -> Void
    ) throws -> FileLock {
        while true {
            if let lock = try take(path, kind) { return lock }
            try checkpoint()
            usleep(pauseMicroseconds)
        }
    }

    /// Nil when another holds it.
    static func take(_ path: FilePath, _ kind: Flock.Kind = .exclusive) throws(StoreError) -> FileLock? {
        while true {
            let lock: FileLock
            do {
                lock = FileLock(try Flock(path), path)
                guard try lock.flock.take(kind) else { return nil }
            } catch { throw .init(error, "lock", path) }
            // The previous holder may have removed the file, in which case this lock excludes nobody.
            if try lock.isCurrent() { return lock }
        }
    }

    private func isCurrent() throws(StoreError) -> Bool {
        let held = try Disk.status(flock.file, path)
        guard let named = Disk.status(path) else { return false }
        return held.st_ino == named.st_ino && held.st_dev == named.st_dev
    }

    /// Removes the file while the lock is held; the lock ends with the object.
    func removeFile() { try? Disk.remove(path) }
}
