// Keeps a mesh's leases in the etcd of its voters (Publishing.md#servers).
package import Etcd
package import Locks
import Synchronization

/// The leases are in etcd, so every voter serves the same locks, and they survive a restart or a change of leader.
/// Their keys are bounded in total, per client ID and per address, so locks cannot fill the ledger's quota.
package final class MeshLeases: LeaseKeeper {
    let client: EtcdClient
    let prefix: String
    private let keysMax: Int64
    private let newID: @Sendable () -> String
    private let log: @Sendable (String) -> Void
    /// These etcd leases keep the record of a lock's last holder, after its lease expired and after its release.
    private let heldMemory: RollingLease
    let releasedMemory: RollingLease
    /// Releases that etcd has not heard of: lock → uuid.
    let late = Mutex<[LockID: String]>([:])
    private let isInTrouble = Atomic(false)

    /// What one key takes of the database, its history included. A lock that is held has three, a released one has two.
    private static let keyBytes: Int64 = 1_024
    /// The divisors of `keysMax` for one client ID's keys, and for the locks that one address has not released.
    private static let fleetShare: Int64 = 2
    private static let hostShare: Int64 = 20
    /// The divisor for the locks that one address has released recently: many builds may come from one address.
    private static let releasedShare: Int64 = 5
    /// The most keys at any quota. Counting them takes some milliseconds whenever a stage's first lock is taken.
    private static let keysMost: Int64 = 100_000
    /// The most attempts after conflicts and unknown outcomes.
    private static let triesMax = 5
    /// The timeout of a renewal, about one lease time. A client that still waits then retries by itself.
    private static let renewalTime = Duration.seconds(8)
    private static let renewalPause = Duration.milliseconds(100)

    /// The timeout for the etcd client, short enough for a retry within one lease time.
    package static let callTime = Duration.seconds(2)

    /// - Parameters:
    ///   - prefix: of all keys.
    ///   - quota: bytes of etcd's database; locks take a twentieth at most.
    ///   - newID: random ids of leases.
    ///   - heldMemory: for how long it is known, at least, who had a lock whose lease ran out.
    package init(
        _ client: EtcdClient, prefix: String, quota: Int64, newID: @escaping @Sendable () -> String,
        heldMemory: Duration = .seconds(12 * 3_600), log: @escaping @Sendable (String) -> Void
    ) {
        self.client = client
        self.prefix = prefix
        self.newID = newID
        self.log = log
        keysMax = min(quota / 20 / Self.keyBytes, Self.keysMost)
        self.heldMemory = RollingLease(client, heldMemory)
        releasedMemory = RollingLease(client, .seconds(600))
    }

    // MARK: Acquiring

    package func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle {
        let keys = LockKeys(lock, prefix: prefix)
        let uuid = newID()
        var failure: EtcdError?
        for _ in 0..<Self.triesMax {
            do {
                let found = try await find(keys)
                if let record = try await acquire(lock, keys, found, wish, uuid) {
                    return LockHandle(uuid: record.uuid, lockName: lock.name)
                }
                failure = nil
            } catch let error as EtcdError {
                failure = error
                // The next read shows whether it succeeded: the lock then has this uuid.
                guard error.outcome == .unknown else { break }
            }
        }
        guard let failure else { throw LockRefusal.shouldWait }
        note(failure)
        throw TransientKeeperError(reason: "a voter's etcd gives none: \(failure.reason)")
    }

    /// Returns nil when a concurrent request changed the lock first.
    private func acquire(
        _ lock: LockID, _ keys: LockKeys, _ found: LockKeys.Found, _ wish: LockWish, _ uuid: String
    ) async throws -> LockRecord? {
        if found.state.isLeased, let record = found.state.record, record.uuid == uuid { return record }
        switch found.state.acquiring(wish, uuid: uuid) {
        case .wait:
            try await keepPlace(of: wish.acquirer, keys, found)
            throw LockRefusal.shouldWait
        case .join(let record):
            let isJoined = try await change(keys.join(record, found, memory: try await heldMemory.id))
            guard isJoined, try await client.keepLease(found.lease) != nil else { return nil }
            return record
        case .take(let record):
            try await requireRoom(for: lock, isNew: found.revision == 0, from: wish.address)
            let memory = try await heldMemory.id
            let lease = try await client.grantLease(seconds: LeaseRecord.seconds)
            let take = keys.take(record, found, wish, lease: lease.id, memory: memory)
            return try await change(take) ? record : nil
        }
    }

    private func keepPlace(of acquirer: String, _ keys: LockKeys, _ found: LockKeys.Found) async throws {
        guard !acquirer.isEmpty else { return }
        if let lease = found.waitLeases[acquirer], try await client.keepLease(lease) != nil { return }
        guard found.state.waiting.count < LockState.waitingMax else { return }
        let lease = try await client.grantLease(seconds: LeaseRecord.seconds)
        try await client.put(keys.wait(acquirer), [], lease: lease.id)
    }

    private func requireRoom(for lock: LockID, isNew: Bool, from address: String) async throws {
        var bounds: [(keys: KeyRange, most: Int64)] = []
        if isNew {
            bounds.append((LockKeys.all(prefix), keysMax))
            bounds.append((LockKeys.all(prefix, of: lock.client), keysMax / Self.fleetShare))
            if !address.isEmpty {
                bounds.append((LockKeys.released(prefix, by: address), keysMax / Self.releasedShare))
            }
        }
        if !address.isEmpty { bounds.append((LockKeys.taken(prefix, from: address), keysMax / Self.hostShare)) }
        guard !bounds.isEmpty else { return }
        let counts = bounds.map { Transaction.Operation.get(Get($0.keys, isCountOnly: true)) }
        let answer = try await client.transact(Transaction(then: counts))
        for (part, bound) in zip(answer.parts, bounds) {
            guard case .got(let found) = part, found.count >= bound.most else { continue }
            throw LockFault.unavailable(
                "too many locks are held: they have \(found.count) keys in etcd, and may have \(bound.most)")
        }
    }

    // MARK: Renewing

    package func renew(_ lock: LockID, uuid: String) async throws {
        let keys = LockKeys(lock, prefix: prefix)
        let deadline = ContinuousClock.now + Self.renewalTime
        var reason = "it changes too quickly"
        while ContinuousClock.now < deadline {
            do {
                if try await goOn(keys, uuid) { return }
            } catch let error as EtcdError {
                note(error)
                reason = error.description
            }
            try await Task.sleep(for: Self.renewalPause)
        }
        throw LockFault.unavailable("whether \(lock.name) is still held can't be said: \(reason)")
    }

    /// False when the lock has changed since it was read.
    private func goOn(_ keys: LockKeys, _ uuid: String) async throws -> Bool {
        let found = try await find(keys)
        switch try found.state.renewing(uuid) {
        case .nothing: return true
        // Without a time in its answer the lease is lost, whatever was read before.
        case .prolong:
            guard try await client.keepLease(found.lease) != nil else { return false }
            try await heldMemory.prolong(found.memory)
            return true
        case .restore:
            let lease = try await client.grantLease(seconds: LeaseRecord.seconds)
            return try await change(keys.restore(found, lease: lease.id))
        }
    }

    // MARK: Etcd

    func find(_ keys: LockKeys) async throws -> LockKeys.Found {
        let answer = try await client.get(Get(keys.all, limit: Int64(LockState.waitingMax + 2)))
        return keys.found(answer.pairs)
    }

    /// False when a condition did not hold.
    func change(_ transaction: Transaction) async throws -> Bool {
        do {
            let isChanged = try await client.transact(transaction).succeeded
            // Not after a read, which a database that is full answers, too.
            if isInTrouble.exchange(false, ordering: .relaxed) { log("locks can be granted and renewed again") }
            return isChanged
        } catch let error as EtcdError where error.isNotFound {
            heldMemory.renew()
            releasedMemory.renew()
            return false
        }
    }

    /// Logs the error once, until a write succeeds again.
    func note(_ error: EtcdError) {
        if !isInTrouble.exchange(true, ordering: .relaxed) {
            log("locks temporarily cannot be granted or renewed: \(error)")
        }
    }
}
