// Implements publish locks as files, which werf on the same host takes too.
package import Digests
import Linux
package import SystemPackage

/// The locks are werf's own lock files, `HOME/service/locks/MURMUR(project.digest)`, taken with flock(2)
/// (Publishing.md#lock-protocol). So werf and weft on one host wait for each other.
package struct FileLocks: PublishLock {
    private let directory: FilePath

    /// How long to wait between two tries, as werf does (Publishing.md#file-locks).
    private static let pollInterval = Duration.milliseconds(500)
    /// The first tries come sooner: another weft holds the lock for a moment only.
    private static let firstInterval = Duration.milliseconds(5)

    /// `home` is werf's home directory, usually ~/.werf.
    package init(home: FilePath) throws {
        directory = home.appending("service").appending("locks")
        do { try Kernel.ensureDirectoryAndParents(directory, mode: 0o755) } catch {
            throw LockError(
                "create the lock directory \(directory): \(error.reason); choose a writable one with --home-dir")
        }
    }

    package func take(project: String, digest: StageDigest) async throws -> any HeldLock {
        let name = project + "." + digest.hex
        let path = directory.appending(JoinedHash.murmur([name]))
        var interval = Self.firstInterval
        do {
            let lock = try Flock(path)
            while try !lock.take() {
                try await Task.sleep(for: interval)
                interval = min(interval * 2, Self.pollInterval)
            }
            return HeldFile(lock: lock)
        } catch let error as Errno {
            throw LockError("lock \(path): \(error)")
        }
    }

    private struct HeldFile: HeldLock {
        let lock: Flock

        func release() { lock.release() }
    }
}
