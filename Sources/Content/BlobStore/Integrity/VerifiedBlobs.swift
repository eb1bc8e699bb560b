// The blobs whose bytes this process has hashed most recently.
import Digests
import Synchronization

final class VerifiedBlobs: Sendable {
    private let digests = Mutex(BoundedCache<BlobDigest, Bool>(capacity: 8_192))

    func contains(_ digest: BlobDigest) -> Bool { digests.withLock { $0[digest] != nil } }

    func insert(_ digest: BlobDigest) { digests.withLock { $0[digest] = true } }
}
