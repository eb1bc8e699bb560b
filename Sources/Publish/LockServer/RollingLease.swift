// A lease of etcd that many keys share, so that what nobody needs any more goes by itself.
import Etcd
import Synchronization

final class RollingLease: Sendable {
    private let client: EtcdClient
    private let time: Duration
    private let current = Mutex<(id: Int64, since: ContinuousClock.Instant)?>(nil)
    /// When leases were prolonged here.
    private let prolonged = Mutex<[Int64: ContinuousClock.Instant]>([:])

    /// What is put under it lives for `time` at least, and for twice as long at most.
    init(_ client: EtcdClient, _ time: Duration) { (self.client, self.time) = (client, time) }

    var id: Int64 {
        get async throws {
            let known = current.withLock { $0 }
            if let known, known.since.duration(to: .now) < time { return known.id }
            let lease = try await client.grantLease(seconds: 2 * time.components.seconds)
            current.withLock { $0 = (lease.id, .now) }
            return lease.id
        }
    }

    /// Lets what was put under a lease live on, whoever granted it; asks etcd now and then only.
    func prolong(_ lease: Int64) async throws {
        let (now, pause) = (ContinuousClock.now, time / 2)
        let isDue = prolonged.withLock { prolonged in
            if let last = prolonged[lease], last.duration(to: now) < pause { return false }
            prolonged = prolonged.filter { $0.value.duration(to: now) < pause }
            prolonged[lease] = now
            return true
        }
        if isDue { _ = try await client.keepLease(lease) }
    }

    /// Etcd does not know it any more.
    func renew() { current.withLock { $0 = nil } }
}
