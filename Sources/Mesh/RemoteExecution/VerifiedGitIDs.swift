// Caches the git IDs that a node has computed, so that a job's unchanged files are not hashed again.

import BlobStore
import Digests
import FileTrees
import Stages
import Synchronization

/// `VerifiedGitIDs` maps contents to their git IDs. A content's SHA-256 decides its git ID, so an entry stays true
/// whatever happens to the blob.
package final class VerifiedGitIDs: Sendable {
    private let ids = Mutex(BoundedCache<BlobDigest, ObjectID>(capacity: 262_144))

    package init() {}

    /// Calls `verify` with the entries whose git IDs are not known to be right.
    func verify(_ entries: [ContextEntry], with verify: ([ContextEntry]) throws -> Void) rethrows {
        let open = ids.withLock { ids in
            entries.filter { $0.objectID != nil && ids[$0.digest]?.bytes != $0.objectID }
        }
        try verify(open)
        ids.withLock { ids in
            for entry in open { ids[entry.digest] = entry.objectID.flatMap { ObjectID(bytes: $0) } }
        }
    }
}
