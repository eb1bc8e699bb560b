// Records which blobs were hashed recently, so that they need not be hashed again.
import Digests
import Glibc
import Linux
import Synchronization

/// A blob counts as verified while its file has the inode and the ctime that it had before it was hashed, and until the
/// host reboots.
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

        var text: String { "\(Boot.current) \(inode) \(seconds) \(nanoseconds)" }
    }

    /// Other processes learn only of large blobs: a smaller one is hashed about as fast as a record is written.
    private static let recordedBytesMin = 1 << 20

    private let versions = Mutex(BoundedCache<BlobDigest, Version>(capacity: 8_192))
    private let records: BoundedRecords

    init(records: BoundedRecords) { self.records = records }

    func contains(_ digest: BlobDigest, _ status: stat) -> Bool {
        if isHashedHere(digest, status) { return true }
        return status.st_size >= Self.recordedBytesMin && records.text(for: digest) == Version(status).text
    }

    /// Whether this process has hashed the file.
    func isHashedHere(_ digest: BlobDigest, _ status: stat) -> Bool {
        versions.withLock { $0[digest] } == Version(status)
    }

    /// The caller has hashed the file.
    func insert(_ digest: BlobDigest, _ status: stat?) {
        guard let status else { return }
        versions.withLock { $0[digest] = Version(status) }
        if status.st_size >= Self.recordedBytesMin { _ = try? records.update(digest) { _ in Version(status).text } }
    }
}
