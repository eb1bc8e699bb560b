// Lets many keys share one etcd lease, so that unused keys expire by themselves.
import Etcd
import Synchronization

/// A new etcd lease is granted once per `time`, for twice that time. So a key lives for at least `time`, and for at
/// most twice as long unless it is prolonged.
final class RollingLease: Sendable {
    private let client: EtcdClient
    private let time: Duration
    private let current = Mutex<(id: Int64, since: ContinuousClock.Instant)?>(nil)
    /// When leases were prolonged here.
    private let prolonged = Mutex<[Int64: ContinuousClock.Instant]>([:])

    init(_ client: EtcdClient, _ time: Duration) {
        self.client = client
        self.time = time
    }

    var id: Int64 {
        get async throws {
            let known = current.withLock { $0 }
            if let known, known.since.duration(to: .now) < time { return known.id }
            let lease = try await client.grantLease(seconds: 2 * time.components.seconds)
            current.withLock { $0 = (lease.id, .now) }
            return lease.id
        }
    }

    /// Keeps a lease alive, whichever voter granted it. It asks etcd at most once in half of `time`.
    func prolong(_ lease: Int64) async throws {
        let now = ContinuousClock.now
        let pause = time / 2
        let isDue = prolonged.withLock { prolonged in
            if let last = prolonged[lease], last.duration(to: now) < pause { return false }
            prolonged = prolonged.filter { $0.value.duration(to: now) < pause }
            prolonged[lease] = now
            return true
        }
        if isDue { _ = try await client.keepLease(lease) }
    }

    /// Drops the current lease, because etcd no longer knows it.
    func renew() { current.withLock { $0 = nil } }
}
