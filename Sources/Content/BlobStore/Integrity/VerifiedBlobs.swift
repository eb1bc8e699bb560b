// The blobs whose bytes this process has hashed most recently.
import Digests
import Glibc
import Synchronization

/// A blob counts as verified while its file has the inode and the ctime that it had before it was hashed.
final class VerifiedBlobs: Sendable {
    private struct Version: Equatable {
        let inode: ino_t
        let seconds: Int
        let nanoseconds: Int

        init(_ status: stat) {
            inode = status.st_ino
            seconds = status.st_ctim.tv_sec
            nanoseconds = status.st_ctim.tv_nsec
        }
    }

    private let versions = Mutex(BoundedCache<BlobDigest, Version>(capacity: 8_192))

    func contains(_ digest: BlobDigest, _ status: stat) -> Bool { versions.withLock { $0[digest] } == Version(status) }

    func insert(_ digest: BlobDigest, _ status: stat?) {
        let version = status.map(Version.init)
        versions.withLock { $0[digest] = version }
    }
}
