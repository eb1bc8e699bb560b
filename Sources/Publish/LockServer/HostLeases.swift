// Keeps the leases of `weft synchronization` on one host.
package import Locks
import Synchronization
package import SystemPackage

/// The leases live in memory. Each grant is written to a journal before it is answered, so a restart loses none.
package final class HostLeases: LeaseKeeper {
    /// The limits bound the memory, at some 300 bytes per lock. A request for a new lock beyond them is refused as
    /// unavailable.
    package struct Limits: Sendable {
        package var clientsMax = 1_000
        package var locksPerClientMax = 20_000
        package var locksMax = 100_000

        package init() {}
    }

    fileprivate struct State {
        var clients: [String: [String: HostLock]] = [:]
        var count = 0
        var journal: LeaseJournal
    }

    private let state: Mutex<State>
    private let limits: Limits
    private let newID: @Sendable () -> String
    private let now: @Sendable () -> SuspendingClock.Instant
    private let log: @Sendable (String) -> Void

    /// The journal is rewritten once it has so many stale lines.
    private static let staleLinesMax = 10_000
    /// When a limit is reached, expired leases are kept only for so long, so that a client that abandons many blocks
    /// nobody for longer.
    private static let shortMemory = Duration.seconds(60)

    /// - Parameters:
    ///   - folder: the journal's directory. It exists, and nobody else uses it.
    ///   - newID: random ids of leases.
    ///   - now: a clock that stands still while the host sleeps: nobody could renew then.
    package init(
        folder: FilePath, limits: Limits = Limits(), newID: @escaping @Sendable () -> String,
        now: @escaping @Sendable () -> SuspendingClock.Instant = { .now }, log: @escaping @Sendable (String) -> Void
    ) throws {
        let (journal, records) = try LeaseJournal.open(in: folder)
        var state = State(journal: journal)
        let start = now()
        for (lock, record) in records { state.set(HostLock(record, now: start), lock) }
        self.state = Mutex(state)
        self.limits = limits
        self.newID = newID
        self.now = now
        self.log = log
    }

    /// Locks that are held, or were lately.
    package var count: Int { state.withLock { $0.count } }

    package func acquire(_ lock: LockID, _ wish: LockWish) async throws -> LockHandle {
        let now = now()
        let uuid = newID()
        return try state.withLock { state in
            let known = state.clients[lock.client]?[lock.name]
            if known == nil { try makeRoom(for: lock, &state, now) }
            var entry = known ?? HostLock(now: now)
            let record = entry.acquire(wish, uuid: uuid, now: now)
            if let record {
                do {
                    try note(lock, record, &state, now)
                } catch {
                    // A lock that is not in the journal could go to another client after a restart.
                    log("failed to grant a lock: \(error)")
                    throw LockRefusal.shouldWait
                }
            }
            state.set(entry, lock)
            guard let record else { throw LockRefusal.shouldWait }
            return LockHandle(uuid: record.uuid, lockName: lock.name)
        }
    }

    package func renew(_ lock: LockID, uuid: String) async throws {
        let now = now()
        try state.withLock { state in
            guard var entry = state.clients[lock.client]?[lock.name] else { throw LockRefusal.notLeased }
            try entry.renew(uuid, now: now)
            state.set(entry, lock)
        }
    }

    package func release(_ lock: LockID, uuid: String) async throws {
        let now = now()
        state.withLock { state in
            guard var entry = state.clients[lock.client]?[lock.name] else { return }
            let before = entry.record
            entry.release(uuid, now: now)
            state.set(entry, lock)
            guard let record = entry.record, record != before else { return }
            // Without the line it is held for a lease's time after a restart, and no longer.
            do { try note(lock, record, &state, now) } catch { log("failed to record a lock release: \(error)") }
        }
    }

    // MARK: Room

    private func makeRoom(for lock: LockID, _ state: inout State, _ now: SuspendingClock.Instant) throws {
        guard isFull(for: lock, state) else { return }
        for memory in [HostLock.heldMemory, Self.shortMemory] {
            state.forget(now, heldMemory: memory)
            guard isFull(for: lock, state) else { return }
        }
        throw LockFault.unavailable(
            "too many locks are held: at most \(limits.locksPerClientMax) of one repo, \(limits.locksMax) in all")
    }

    private func isFull(for lock: LockID, _ state: State) -> Bool {
        guard let locks = state.clients[lock.client] else {
            return state.clients.count >= limits.clientsMax || state.count >= limits.locksMax
        }
        return locks.count >= limits.locksPerClientMax || state.count >= limits.locksMax
    }

    private func note(
        _ lock: LockID, _ record: LockRecord, _ state: inout State, _ now: SuspendingClock.Instant
    ) throws {
        if state.journal.lineCount > 2 * state.count + Self.staleLinesMax {
            state.forget(now)
            try state.journal.rewrite(state.records)
        }
        try state.journal.note(lock, record)
    }
}

extension HostLeases.State {
    fileprivate mutating func set(_ entry: HostLock, _ lock: LockID) {
        if clients[lock.client, default: [:]].updateValue(entry, forKey: lock.name) == nil { count += 1 }
    }

    fileprivate mutating func forget(_ now: SuspendingClock.Instant, heldMemory: Duration = HostLock.heldMemory) {
        clients = clients.mapValues { locks in
            locks.filter { !$0.value.isForgotten(now, heldMemory: heldMemory) }
        }.filter { !$0.value.isEmpty }
        count = clients.values.reduce(0) { $0 + $1.count }
    }

    fileprivate var records: [(LockID, LockRecord)] {
        clients.flatMap { client, locks in
            locks.compactMap { name, entry in entry.record.map { (LockID(known: client, name), $0) } }
        }
    }
}
