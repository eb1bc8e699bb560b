// Marks the time during which a step or a transfer uses a copy of a cache mount.
import BlobStore
import Digests
import Sandbox
import Stages
import Synchronization

/// `CopyUse` holds one user's lease on a copy, and sets the marks that reveal damage (`CopyMarks`). It must be neither
/// created nor released under the lock of the copy's record.
final class CopyUse: Sendable {
    private let copies: CopyStore
    private let place: CopyStore.Place
    private let key: CacheMountKey
    private let mounts: CacheMounts
    private let user: BlobDigest?
    private let lease: Mutex<CacheMounts.Lease?>

    /// - Parameter user: `CopyUser.id` of a step.
    init(
        of place: CopyStore.Place, _ lease: CacheMounts.Lease, key: CacheMountKey, writes: Bool,
        user: BlobDigest? = nil,
        in copies: CopyStore,
        _ mounts: CacheMounts
    ) throws {
        self.copies = copies
        self.place = place
        self.key = key
        self.mounts = mounts
        self.user = user
        self.lease = Mutex(lease)
        if writes { try copies.store.cacheFolder.withLock(key.digest) { try copies.marks(place).beginWrites() } }
    }

    deinit { end() }

    /// Ends the lease. The last user of a shared copy ends the writes of all. After a failure the copy stays marked as
    /// not synced, so it is discarded after the next reboot.
    func end() {
        guard let lease = lease.withLock({ $0.take() }) else { return }
        defer { lease.end() }
        if let user { try? noteEnd(of: user) }
        try? copies.store.cacheFolder.withLock(key.digest) {
            lease.end()
            guard let alone = try mounts.lease(CopyStore.name(place), exclusive: true) else { return }
            defer { alone.end() }
            try copies.marks(place).endWrites(key: key.digest)
        }
    }

    /// A step that was cancelled has had no checkpoint, and is still in the log.
    private func noteEnd(of user: BlobDigest) throws {
        try copies.update(key, directory: nil) { record in
            guard let index = record[place]?.log.users.firstIndex(where: { $0.id == user }) else { return }
            record[place]?.log.users[index].flags.insert(.hasEnded)
        }
    }
}
