// Gives the threads of a process their turns at the store's index, and replaces an index that is damaged.
import SQLite
import Synchronization
import SystemPackage

/// The index holds only what can be built or measured again, so any process may discard it. A closure that gets the
/// database runs under a lock, must not use the index in another way, and runs a second time after damage.
final class StoreIndex: Sendable {
    /// A session ends when the index is replaced or loses a transaction that `holdingWriteLock` began. What was written
    /// or read in an earlier session may no longer hold.
    struct SessionEnded: Error, CustomStringConvertible {
        var description: String { "the store's index has lost changes while it was in use: try again" }
    }

    private struct State {
        var database: Database?
        var identity: UInt64?
        var session = 0
        var holdsWriteLock = false

        mutating func disconnect() {
            database = nil
            session += 1
            holdsWriteLock = false
        }
    }

    private static let freePagesMax: Int64 = 16

    private let file: IndexFile
    let lossMark: LossMark
    private let log: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// The database is opened, or created, at its first use.
    init(in root: FilePath, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        file = IndexFile(in: root, work: work)
        lossMark = LossMark(in: root)
        self.log = log
    }

    var isOpen: Bool { state.withLock { $0.database != nil } }

    func session() throws -> Int {
        try read { _ in }
        return state.withLock { $0.session }
    }

    /// - Parameter session: if it has ended, the call throws `SessionEnded`.
    func read<Value: Sendable>(in session: Int? = nil, _ body: (Database) throws -> Value) throws -> Value {
        try state.withLock { state in
            do {
                do { return try use(&state, session, body) } catch let error as SQLiteError where error.isDamage {
                    try discard(&state, "\(error)")
                    return try use(&state, session, body)
                }
            } catch let error as SQLiteError {
                guard let code = error.systemCode else { throw StoreError.index(path: file.path.string, "\(error)") }
                throw StoreError.system(action: "use", path: file.path.string, code: Errno(rawValue: code))
            }
        }
    }

    /// Runs `body` in a transaction. That of a session is a part of the one that holds the write lock, if there is one.
    func write<Value: Sendable>(in session: Int? = nil, _ body: (Database) throws -> Value) throws -> Value {
        try read(in: session) { database in
            try session != nil && database.isInTransaction
                ? body(database) : database.transaction { try body(database) }
        }
    }

    /// Makes one transaction of all that this process writes during `body`, also if that throws. Other threads go on using
    /// the index, and other processes can only read it. Only the holder of the store's cleaning lock may call this.
    func holdingWriteLock<Value>(in session: Int, _ body: () throws -> Value) throws -> Value {
        guard try self.session() == session else { throw SessionEnded() }
        guard !state.withLock({ $0.holdsWriteLock }) else { return try body() }
        try read(in: session) { try $0.run("BEGIN IMMEDIATE") }
        state.withLock { $0.holdsWriteLock = true }
        let result = Result { try body() }
        do { try commit(session) } catch {
            // Closing the connection rolls the transaction back, with the events that other threads have added to it.
            state.withLock { if $0.holdsWriteLock { $0.disconnect() } }
            lossMark.renew()
            throw error
        }
        return try result.get()
    }

    private func commit(_ session: Int) throws {
        try state.withLock { state in
            guard state.session == session, let database = state.database else { throw SessionEnded() }
            do { try database.run("COMMIT") } catch let error as SQLiteError {
                guard let code = error.systemCode else { throw SessionEnded() }
                throw StoreError.system(action: "write", path: file.path.string, code: Errno(rawValue: code))
            }
            state.holdsWriteLock = false
        }
    }

    /// Puts all transactions so far on the disk.
    func sync() throws {
        try read { try $0.execute("PRAGMA wal_checkpoint(FULL)") }
        for directory in [file.directory, file.directory.removingLastComponent()] { try Disk.sync(directory) }
    }

    func discard(because reason: String) throws { try state.withLock { try discard(&$0, reason) } }

    private func discard(_ state: inout State, _ reason: String) throws {
        log("the index \(file.directory) is damaged, so cached steps will run again: \(reason)")
        if file.identity == state.identity { try file.discard() }
        state.disconnect()
    }

    /// Gives back the disk space of deleted rows and of a long log. It does not wait for other processes' readers.
    func shrink() throws {
        let freePages = try read { try $0.integer("PRAGMA freelist_count") } ?? 0
        guard freePages > Self.freePagesMax || file.hasLongLog else { return }
        for _ in 0...freePages / 1_024 { try read { try $0.execute("PRAGMA incremental_vacuum(1024)") } }
        try read { database in
            database.setTimeout(.milliseconds(50))
            defer { database.setTimeout(IndexFile.lockTimeout) }
            try database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        }
    }

    func close() {
        state.withLock { state in
            state.database?.setCheckpointOnClose(file.identity == state.identity && file.hasLongLog)
            state.disconnect()
        }
    }

    private func use<Value>(_ state: inout State, _ session: Int?, _ body: (Database) throws -> Value) throws -> Value {
        if state.holdsWriteLock, state.database?.isInTransaction != true { state.disconnect() }
        // A cleaner makes several calls for each item, so the file is looked at only when a batch begins.
        if state.holdsWriteLock, session == state.session, let database = state.database { return try body(database) }
        // The second look finds a replacement during the opening, which could pair the old database with the new log.
        while true {
            let identity = file.identity
            if let database = state.database, identity == state.identity {
                guard session == nil || session == state.session else { throw SessionEnded() }
                return try body(database)
            }
            state.disconnect()
            state.identity = identity
            if identity == nil { try file.create() } else { state.database = try file.open() }
        }
    }
}
