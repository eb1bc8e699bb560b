// Stores the results of steps by their digests.
package import Digests
import Linux
import SQLite
import SystemPackage

/// A result is opaque bytes with a checksum. It is replaced atomically, and a damaged one counts as absent.
package struct StepRecords: Sendable {
    /// Bytes of one result.
    package static let recordBytesMax = 1 << 20

    private let lockPath: FilePath
    private let index: StoreIndex
    private let events: EventLog
    private let log: @Sendable (String) -> Void

    init(in root: FilePath, index: StoreIndex, events: EventLog, log: @escaping @Sendable (String) -> Void) {
        lockPath = root.appending(".steps.lock")
        self.index = index
        self.events = events
        self.log = log
    }

    /// Returns nil if there is no result, or only a damaged or unreadable one. A result that is found counts as used.
    package func read(_ digest: StageDigest) -> [UInt8]? {
        do {
            guard let body = try look(at: digest.hex) else { return nil }
            events.note(.used, [ItemName(.step, digest.hex)])
            return body
        } catch {
            log("the record of the step \(digest.hex) is ignored: \(error)")
            return nil
        }
    }

    /// Reads a result without counting as a use.
    func look(at key: String) throws -> [UInt8]? {
        let rows = try index.read {
            try $0.rows("SELECT checksum, body FROM steps WHERE key = ?", .text(key)) { ($0.bytes(0), $0.bytes(1)) }
        }
        guard let (checksum, body) = rows.first else { return nil }
        if checksum == RecordChecksum.of(body, kind: "step", key: key) { return body }
        log("the record of the step \(key) is damaged and is ignored")
        return nil
    }

    package func write(_ digest: StageDigest, _ bytes: [UInt8]) throws {
        guard bytes.count <= Self.recordBytesMax else {
            throw StoreError.tooLarge(
                what: "the record of a step", byteCount: Int64(bytes.count), allowed: Int64(Self.recordBytesMax))
        }
        try change(digest) { try Self.insert(bytes, as: digest.hex, into: $0) }
    }

    /// Removes the result. It is not an error if it is absent.
    package func remove(_ digest: StageDigest) throws { try change(digest) { try Self.delete(digest.hex, from: $0) } }

    /// Runs `body` while no other thread or process does, so that it can compare a record before it replaces it.
    package func exclusively<Value>(_ body: () throws -> Value) throws -> Value {
        let lock = try FileLock.wait(lockPath) {}
        defer { withExtendedLifetime(lock) {} }
        return try body()
    }

    /// A record and its event are one transaction, so no scan has to look for steps.
    private func change(_ digest: StageDigest, _ body: (Database) throws -> Void) throws {
        let entry = EventLog.Entry(name: ItemName(.step, digest.hex), event: .changed, time: UnixTime.seconds)
        try events.flush { database in
            try body(database)
            try EventLog.append(entry, to: database)
        }
    }

    static func insert(_ body: [UInt8], as key: String, into database: Database) throws {
        try database.run(
            "REPLACE INTO steps VALUES (?, ?, ?)", .text(key), .bytes(RecordChecksum.of(body, kind: "step", key: key)),
            .bytes(body))
    }

    static func delete(_ key: String, from database: Database) throws {
        try database.run("DELETE FROM steps WHERE key = ?", .text(key))
    }

    /// Returns nil if there is no such record.
    func byteCount(of key: String) throws -> Int64? {
        try index.read { try $0.integer("SELECT length(body) FROM steps WHERE key = ?", .text(key)) }
    }

    func keys() throws -> [String] { try index.read { try $0.rows("SELECT key FROM steps") { $0.text(0) } } }
}
