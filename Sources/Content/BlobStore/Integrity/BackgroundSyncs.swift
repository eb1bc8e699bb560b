// Syncs unpacked layers and cache mounts to the disk while steps go on.
import Digests
import Linux
import Synchronization

/// Each sync gets a thread of its own, and `wait` returns when all those threads have ended. No layer is synced by two
/// of them at once.
final class BackgroundSyncs: Sendable {
    private let signal = Signal()
    /// The counter changes only while `signal` is locked.
    private let running = Atomic(0)
    private let syncing = Mutex<Set<BlobDigest>>([])

    /// Calls `sync` on a new thread. If none can be started, it gives false and calls nothing: the caller may hold a lock
    /// that `sync` needs.
    @discardableResult
    func start(_ sync: @escaping @Sendable () -> Void) -> Bool {
        count(1)
        let hasStarted = WorkerThread.detach { [self] in
            sync()
            count(-1)
        }
        if !hasStarted { count(-1) }
        return hasStarted
    }

    /// Calls `sync` with those of the layers that no other thread is syncing: on a new thread, or else on this one.
    func start(_ diffIDs: [BlobDigest], _ sync: @escaping @Sendable ([BlobDigest]) -> Void) {
        let new = syncing.withLock { syncing in diffIDs.filter { syncing.insert($0).inserted } }
        guard !new.isEmpty else { return }
        let run: @Sendable () -> Void = { [self] in
            sync(new)
            syncing.withLock { $0.subtract(new) }
        }
        if !start(run) { run() }
    }

    func wait() {
        signal.lock()
        while running.load(ordering: .relaxed) > 0 { signal.wait() }
        signal.unlock()
    }

    private func count(_ change: Int) {
        signal.lock()
        running.add(change, ordering: .relaxed)
        signal.unlockAndWake()
    }
}
