// Takes, renews and releases locks that a server or a ConfigMap keeps as leases, by werf's rules.
import Digests
import Synchronization

/// A conforming type sends single requests, and `lease` adds the retries and renewals. `acquire`, `renew` and `release`
/// throw `TransientLockError` when they get no usable answer, and `CancellationError`. The last two also throw `LockRefusal`.
protocol LeasedLocks: Sendable {
    var times: LeaseTimes { get }
    var report: @Sendable (LockNews) -> Void { get }
    /// Who keeps the leases, as the subject of a sentence.
    var keeper: String { get }
    /// Whether the voters of a mesh keep the leases.
    var isMesh: Bool { get }
    func lockName(project: String, digest: StageDigest) -> String
    /// Nil when somebody holds the lock.
    func acquire(_ name: String) async throws -> LockHandle?
    func renew(_ handle: LockHandle) async throws
    func release(_ handle: LockHandle) async throws
    /// After a try that gave no lock: returns when another one makes sense, and throws when none does.
    func waitForKeeper() async throws
}

/// This is a message about a lock for the build's log.
package enum LockNews: Hashable, Sendable {
    case detail(String)
    case warning(String)
}

/// A request for a lock got no answer, or an unusable one. The error is transient unless `isLasting`.
struct TransientLockError: Error, Hashable, CustomStringConvertible {
    let reason: String
    /// A retry would fail in the same way.
    let isLasting: Bool

    init(_ reason: String, isLasting: Bool = false) {
        self.reason = reason
        self.isLasting = isLasting
    }

    var description: String { reason }
}

extension LeasedLocks {
    var isMesh: Bool { false }

    func waitForKeeper() async throws {}

    func lease(project: String, digest: StageDigest) async throws -> any HeldLock {
        let name = lockName(project: project, digest: digest)
        let clock = ContinuousClock()
        let start = clock.now
        var tries = LockTries(times)
        // Spent in `waitForKeeper`, which has a bound of its own.
        var excused = Duration.zero
        while true {
            let asked = start.duration(to: clock.now)
            var trouble: TransientLockError?
            do {
                if let handle = try await acquireInFull(name) {
                    return KeptLease(self, handle, HeldLease(askedAt: asked, times), since: start)
                }
            } catch let error as TransientLockError {
                guard !error.isLasting else { throw failure(name, error) }
                trouble = error
            }
            let now = start.duration(to: times.now()) - excused
            guard let next = tries.next(after: trouble == nil ? .heldByOther : .silence, at: now) else {
                throw failure(name, trouble ?? TransientLockError("no response"))
            }
            if next.isNew { report(news(name, trouble)) }
            let waitStart = times.now()
            try await waitForKeeper()
            excused += waitStart.duration(to: times.now())
            try await clock.sleep(for: next.pause)
        }
    }

    /// Waits for the answer even when the build is stopped meanwhile, so that the caller can release the lock. A lock
    /// that its holder does not know of would block others until its lease ends.
    private func acquireInFull(_ name: String) async throws -> LockHandle? {
        let asked = Task(name: "ask for a lock") { try await acquire(name) }
        return try await withTaskCancellationHandler {
            try await asked.value
        } onCancel: {
            Task(name: "end the wait for a lock") {
                try? await ContinuousClock().sleep(for: times.patienceWhenStopped)
                asked.cancel()
            }
        }
    }

    private func news(_ name: String, _ trouble: TransientLockError?) -> LockNews {
        guard let trouble else { return .detail("Waiting for locked \"\(name)\"") }
        return .warning("cannot acquire a lock from \(keeper): \(trouble.reason). Retrying for up to \(times.patience)")
    }

    private func failure(_ name: String, _ trouble: TransientLockError) -> LockError {
        let advice =
            isMesh && !trouble.isLasting
            ? "Check the voters with `weft mesh status`, and build again when they are healthy"
            : "All builds that publish to the repo must use the same --synchronization: correct it, or start that "
                + "server, and build again"
        return LockError("cannot acquire a lock from \(keeper), so nothing is published: \(trouble.reason). \(advice)")
    }
}

/// This is a held lease, which is renewed while `keep` runs.
private final class KeptLease<Keeper: LeasedLocks>: HeldLock {
    private let locks: Keeper
    private let handle: LockHandle
    private let lease: Mutex<HeldLease>
    private let start: ContinuousClock.Instant

    init(_ locks: Keeper, _ handle: LockHandle, _ lease: HeldLease, since start: ContinuousClock.Instant) {
        self.locks = locks
        self.handle = handle
        self.lease = Mutex(lease)
        self.start = start
    }

    private var now: Duration { start.duration(to: .now) }

    func keep() async {
        while let moment = lease.withLock({ $0.renewal }) {
            do { try await ContinuousClock().sleep(until: start + moment) } catch { return }
            await renew()
        }
    }

    func isHeld() async -> Bool {
        if lease.withLock({ $0.isLost }) { return false }
        if lease.withLock({ $0.isSure(at: now) }) { return true }
        return await renew()
    }

    /// Returns false unless the keeper confirms the lease.
    @discardableResult
    private func renew() async -> Bool {
        let asked = now
        do {
            try await locks.renew(handle)
            lease.withLock { $0.renewed(askedAt: asked) }
            return true
        } catch let refusal as LockRefusal {
            lease.withLock { $0.lost() }
            locks.report(.detail("the lock \"\(handle.lockName)\" was lost: \(refusal.rawValue)"))
        } catch {
            lease.withLock { $0.unanswered(at: now) }
        }
        return false
    }

    /// A failure does not stop the build: the lease then expires by itself.
    func release() async {
        guard !lease.withLock({ $0.isLost }) else { return }
        // A task of its own: when the build was stopped, others should not wait for the lease's end.
        let released = Task(name: "release a lock") { [locks, handle] in
            do {
                try await locks.release(handle)
            } catch is TransientLockError {
                // A connection that lay idle may have gone.
                try await locks.release(handle)
            }
        }
        do {
            try await released.value
        } catch {
            locks.report(
                .detail("the lock \"\(handle.lockName)\" was not released, and expires in 10 s: \(error)"))
        }
    }
}
