// Creates, opens and discards the SQLite database of a store (StoreInternals.md#the-index).
import Glibc
import Linux
import SQLite
import SystemPackage

// Safety: the C string lives for one call.

/// The database has a directory of its own, which is created and discarded by one rename. SQLite finds a database's log
/// by its name, so a new database must never appear beside the log of an old one.
struct IndexFile: Sendable {
    static let directoryName = "index"
    private static let fileName = "index.db"
    /// How long a statement waits for another process, whose longest transaction is one batch of a cleaning.
    static let lockTimeout = Duration.seconds(60)
    /// The first process to open the index reads the whole log, so the last one leaves only a short log behind.
    private static let keptLogBytesMax: Int64 = 256 << 10

    private static let schema = """
        CREATE TABLE steps (key TEXT NOT NULL UNIQUE, checksum BLOB NOT NULL, body BLOB NOT NULL);
        CREATE TABLE records (
            kind TEXT NOT NULL, key TEXT NOT NULL, turn INTEGER NOT NULL, checksum BLOB NOT NULL, body BLOB NOT NULL,
            UNIQUE (kind, key));
        CREATE INDEX records_by_turn ON records (kind, turn);
        CREATE TABLE events (
            turn INTEGER PRIMARY KEY, kind TEXT NOT NULL, name TEXT NOT NULL, event INTEGER NOT NULL,
            time INTEGER NOT NULL);
        CREATE TABLE items (
            id INTEGER PRIMARY KEY, kind TEXT NOT NULL, name TEXT NOT NULL, state INTEGER NOT NULL,
            turn INTEGER NOT NULL DEFAULT \(UseTurn.none), time INTEGER NOT NULL DEFAULT 0,
            bytes INTEGER NOT NULL DEFAULT 0, inodes INTEGER NOT NULL DEFAULT 0, version INTEGER,
            referrers INTEGER NOT NULL DEFAULT 0, UNIQUE (kind, name));
        CREATE INDEX unneeded_items ON items (turn) WHERE referrers = 0;
        CREATE INDEX unsettled_items ON items (state) WHERE state != 0;
        CREATE TABLE needs (
            item INTEGER NOT NULL, needed INTEGER NOT NULL, strong INTEGER NOT NULL,
            PRIMARY KEY (item, needed)) WITHOUT ROWID;
        CREATE INDEX needs_by_needed ON needs (needed, strong);
        CREATE TABLE totals (
            kind TEXT PRIMARY KEY, bytes INTEGER NOT NULL, inodes INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE progress (
            applied INTEGER NOT NULL, scan_mark TEXT NOT NULL, scan_time INTEGER NOT NULL,
            other_bytes INTEGER NOT NULL);
        INSERT INTO progress VALUES (0, '', 0, 0);
        INSERT INTO totals VALUES \(ItemKind.allCases.map { "('\($0.rawValue)', 0, 0)" }.joined(separator: ", "));
        """

    let directory: FilePath
    private let work: WorkArea

    init(in root: FilePath, work: WorkArea) {
        directory = root.appending(Self.directoryName)
        self.work = work
    }

    var path: FilePath { directory.appending(Self.fileName) }

    /// The inode of the database, which changes when a process replaces the index. It is nil if there is none.
    var identity: UInt64? {
        Disk.status(of: Self.fileName, in: directory).flatMap { Disk.isRegular($0) ? UInt64($0.st_ino) : nil }
    }

    /// A write-ahead log needs memory that all processes share, which a network file system cannot give.
    private var isLocal: Bool { Kernel.isLocalFileSystem(Kernel.magic(of: directory.removingLastComponent().string)) }

    var hasLongLog: Bool { (Disk.size(FilePath(path.string + "-wal")) ?? 0) > Self.keptLogBytesMax }

    /// With `synchronous = NORMAL` a crash of the host loses the last transactions and damages nothing. Without
    /// `cache_spill` and temporary files, a transaction in a write-ahead log needs no disk space until it commits.
    func open() throws -> Database {
        let database = try Database(path: path.string, timeout: Self.lockTimeout)
        database.setCheckpointOnClose(false)
        // The mode is stored in the database. It never changes back, because another host may see the same file over NFS.
        if !isLocal { try database.execute("PRAGMA journal_mode = TRUNCATE") }
        try database.execute(
            """
            PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 4194304;
            PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY;
            """)
        return database
    }

    /// Of processes that do this at once, one succeeds, and the others use its index.
    func create() throws {
        let draft = work.temporaryPath("index")
        defer { try? TreeRemoval.remove(draft) }
        let file = draft.appending(Self.fileName)
        try Disk.makeDirectory(draft)
        try Disk.write([], to: file)
        // The store's owner must be able to use what a command under sudo made. SQLite gives a log its database's owner.
        if geteuid() == 0, let owner = Disk.status(directory.removingLastComponent()) {
            for made in [draft, file] {
                _ = unsafe made.withPlatformString { unsafe chown($0, owner.st_uid, owner.st_gid) }
            }
        }
        try fill(file)
        // A directory without its database is in the way.
        if identity == nil, try !Disk.placeDirectory(draft, at: directory), identity == nil {
            try discard()
            _ = try Disk.placeDirectory(draft, at: directory)
        }
    }

    /// Nothing is synced, so that a job with an empty store does not wait for the disk. The connection is closed on return.
    private func fill(_ file: FilePath) throws {
        let database = try Database(path: file.string, timeout: Self.lockTimeout)
        database.setCheckpointOnClose(false)
        try database.execute(
            """
            PRAGMA synchronous = OFF; PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = \(isLocal ? "WAL" : "OFF");
            BEGIN; \(Self.schema) COMMIT;
            """)
    }

    /// Other processes notice the change of `identity` before their next statement.
    func discard() throws {
        let old = work.temporaryPath("index")
        do { try Disk.rename(directory, to: old) } catch StoreError.system(_, _, .noSuchFileOrDirectory) { return }
        try? TreeRemoval.remove(old)
    }
}
