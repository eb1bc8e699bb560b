// Syncs of unpacked layers and cache mounts that run beside the steps.
import Digests
import Linux
import Synchronization

final class BackgroundSyncs: Sendable {
    private let signal = Signal()
    /// Changed only while `signal` is locked.
    private let syncing = Mutex<Set<BlobDigest>>([])
    private let others = Atomic(0)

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

    /// The same for a sync that no other thread does. Without a thread it is left undone, since the caller may hold a lock
    /// that it needs.
    func start(_ sync: @escaping @Sendable () -> Void) {
        signal.lock()
        others.add(1, ordering: .relaxed)
        signal.unlock()
        let end: @Sendable () -> Void = { [self] in
            signal.lock()
            others.subtract(1, ordering: .relaxed)
            signal.unlockAndWake()
        }
        let hasStarted = WorkerThread.detach {
            sync()
            end()
        }
        if !hasStarted { end() }
    }

    func wait() {
        signal.lock()
        while !syncing.withLock({ $0.isEmpty }) || others.load(ordering: .relaxed) > 0 { signal.wait() }
        signal.unlock()
    }
}
