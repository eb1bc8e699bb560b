// Stores the records that no eviction ties to a layer, by kind and digest.
package import Digests
import SQLite

/// Each kind keeps at least its `keptCount` most recently used records, and at most twice as many. So a read writes to
/// the index only when its record is among the older half. A damaged record counts as absent.
package struct BoundedRecords: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case imageTimes = "image-times"
        case pushedLayers = "pushed-layers"
        /// By blob, the images with it that `--load` has given to a Docker on containerd.
        case loadedBlobs = "loaded-blobs"
        case similarTrees = "similar-trees"
        case verifiedBlobs = "verified-blobs"
        case durations
        case meshDurations = "mesh-durations"
        case meshFingerprints = "mesh-fingerprints"

        var keptCount: Int64 {
            switch self {
            case .durations, .meshDurations: 1_000
            case .meshFingerprints: 2_000
            case .imageTimes, .pushedLayers, .loadedBlobs, .similarTrees, .verifiedBlobs: 16_384
            }
        }
    }

    private struct Found {
        var body: [UInt8]?
        /// The record's turn, or nil if it needs a new one.
        var turn: Int64?
    }

    private let kind: Kind
    private let index: StoreIndex

    init(_ kind: Kind, in index: StoreIndex) {
        self.kind = kind
        self.index = index
    }

    /// Returns nil if the record is absent, damaged or unreadable.
    package func bytes(for key: BlobDigest) -> [UInt8]? {
        guard let found = try? index.read({ try find(key.hex, in: $0) }), let body = found.body else { return nil }
        if found.turn == nil { _ = try? update(bytesOf: key) { $0 ?? body } }
        return body
    }

    package func text(for key: BlobDigest) -> String? { bytes(for: key).map { String(decoding: $0, as: UTF8.self) } }

    /// Replaces a record by what `change` makes of it, and returns that. `change` runs in a transaction, and must not
    /// use the store.
    @discardableResult
    package func update(bytesOf key: BlobDigest, _ change: ([UInt8]?) throws -> [UInt8]) throws -> [UInt8] {
        try index.write { database in
            let old = try find(key.hex, in: database)
            let new = try change(old.body)
            if new != old.body || old.turn == nil { try put(new, as: key.hex, turn: old.turn, in: database) }
            return new
        }
    }

    @discardableResult
    package func update(_ key: BlobDigest, _ change: (String?) throws -> String) throws -> String {
        let bytes = try update(bytesOf: key) { Array(try change($0.map { String(decoding: $0, as: UTF8.self) }).utf8) }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// - Parameter turn: nil makes the record the most recently used one.
    func put(_ body: [UInt8], as key: String, turn: Int64? = nil, in database: Database) throws {
        let last = try lastTurn(in: database)
        try database.run(
            "REPLACE INTO records VALUES (?, ?, ?, ?, ?)", .text(kind.rawValue), .text(key), .integer(turn ?? last + 1),
            .bytes(RecordChecksum.of(body, kind: kind.rawValue, key: key)), .bytes(body))
        guard turn == nil else { return }
        try database.run(
            "DELETE FROM records WHERE kind = ? AND turn <= ?", .text(kind.rawValue),
            .integer(last + 1 - 2 * kind.keptCount))
    }

    private func find(_ key: String, in database: Database) throws -> Found {
        let rows = try database.rows(
            "SELECT turn, checksum, body FROM records WHERE kind = ? AND key = ?", .text(kind.rawValue), .text(key)
        ) { ($0.integer(0), $0.bytes(1), $0.bytes(2)) }
        guard let (turn, checksum, body) = rows.first,
            checksum == RecordChecksum.of(body, kind: kind.rawValue, key: key)
        else { return Found() }
        return Found(body: body, turn: try turn > lastTurn(in: database) - kind.keptCount ? turn : nil)
    }

    private func lastTurn(in database: Database) throws -> Int64 {
        try database.rows("SELECT max(turn) FROM records WHERE kind = ?", .text(kind.rawValue)) { $0.count(0) }.first
            ?? 0
    }
}
