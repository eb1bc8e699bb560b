// Syncs of unpacked layers that run beside the steps on those layers.
import Digests
import Linux
import Synchronization

final class BackgroundSyncs: Sendable {
    private let signal = Signal()
    /// Changed only while `signal` is locked.
    private let syncing = Mutex<Set<BlobDigest>>([])

    /// Calls `sync` on a new thread with those of the layers that no other thread is syncing; here when there is no thread.
    func start(_ diffIDs: [BlobDigest], _ sync: @escaping @Sendable ([BlobDigest]) -> Void) {
        signal.lock()
        let new = syncing.withLock { syncing in diffIDs.filter { syncing.insert($0).inserted } }
        signal.unlock()
        guard !new.isEmpty else { return }
        let run: @Sendable () -> Void = { [self] in
            sync(new)
            signal.lock()
            syncing.withLock { $0.subtract(new) }
            signal.unlockAndWake()
        }
        if !WorkerThread.detach(run) { run() }
    }

    func wait() {
        signal.lock()
        while !syncing.withLock({ $0.isEmpty }) { signal.wait() }
        signal.unlock()
    }
}
