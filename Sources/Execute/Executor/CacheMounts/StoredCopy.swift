// Reads what releases up to 0.4.0 recorded about a copy of a cache mount, in a store or a remote cache.
import Digests
import Mirroring
import Stages
import Wire

/// A copy was a directory that steps changed in place. It becomes one snapshot, which stands for the writes whose files
/// it still has.
struct StoredCopy {
    /// These were listed among a copy's writes.
    private static let privateMark = BlobDigest(of: Array("weft-private-write".utf8))
    private static let secretMark = BlobDigest(of: Array("weft-secret-write".utf8))

    let number: Int
    let isDamaged: Bool
    private(set) var snapshot: MountSnapshot
    private let writes: [BlobDigest]
    /// The lost writes in whose place it was started empty.
    private let missing: [BlobDigest]

    init(from reader: inout ByteReader) throws {
        let directory = try reader.digest()
        let head = try reader.digest()
        number = try reader.number()
        let writes = try reader.digests()
        self.writes = writes
        missing = try reader.digests()
        snapshot = MountSnapshot(
            id: BlobDigest(of: head.rawBytes), directory: directory, generation: try reader.signed())
        snapshot.usedAt = try reader.signed()
        for _ in 0..<2 { _ = try reader.signed() }
        snapshot.summary.untrackedUntil = try reader.list { try $0.signed() }.first
        _ = try reader.list { (try $0.digest(), try $0.signed()) }
        _ = try reader.list { (try $0.digest(), try $0.digest()) }
        isDamaged = try reader.byte() == 1 || snapshot.summary.generation < 0
        snapshot.hasSecrets = writes.contains(Self.secretMark)
        // An audience was listed among the writes too.
        snapshot.audiences = writes.contains(Self.privateMark) ? [] : Set(writes)
        // Without a log, the last step may have overwritten the files of any other.
        stand(for: Array(writes.drop { $0 != head }))
    }

    /// The log begins with the jobs that have overwritten writes. Then come two numbers for each write, of which the second
    /// is 0 unless it was overwritten.
    mutating func readLog(_ bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        _ = try reader.digests()
        let intact = try (writes + missing).filter { _ in
            _ = try reader.signed()
            return try reader.varint() == 0
        }
        let hasLog = try reader.signed() > 0
        _ = try reader.list { try $0.varint() }
        // A step that is still listed was killed, and nothing is known of what it changed.
        if try reader.varint() > 0 {
            stand(for: [])
        } else if hasLog {
            stand(for: intact)
        }
    }

    private mutating func stand(for intact: [BlobDigest]) {
        snapshot.summary.writes = (missing.isEmpty ? intact : []) + [snapshot.id]
    }
}
