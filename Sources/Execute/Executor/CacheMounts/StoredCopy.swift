// Reads what releases up to 0.4.0 recorded about a copy of a cache mount, in a store or a remote cache.
import Digests
import Mirroring
import Stages
import Wire

/// A copy was a directory that steps changed in place. It becomes one snapshot that warms steps without writers. No
/// step needs its writes, since those that made them have other keys (Digests.md#revised-instructions).
struct StoredCopy {
    /// These were listed among a copy's writes.
    private static let privateMark = BlobDigest(of: Array("weft-private-write".utf8))
    private static let secretMark = BlobDigest(of: Array("weft-secret-write".utf8))

    let number: Int
    let isDamaged: Bool
    private(set) var snapshot: MountSnapshot

    init(from reader: inout ByteReader) throws {
        let directory = try reader.digest()
        let head = try reader.digest()
        number = try reader.number()
        let writes = try reader.digests()
        _ = try reader.digests()
        snapshot = MountSnapshot(
            id: BlobDigest(of: head.rawBytes), directory: directory, generation: try reader.signed())
        snapshot.usedAt = try reader.signed()
        for _ in 0..<2 { _ = try reader.signed() }
        _ = try reader.list { try $0.signed() }
        _ = try reader.list { (try $0.digest(), try $0.signed()) }
        _ = try reader.list { (try $0.digest(), try $0.digest()) }
        isDamaged = try reader.byte() == 1 || snapshot.summary.generation < 0
        snapshot.hasSecrets = writes.contains(Self.secretMark)
        // An audience was listed among the writes too.
        snapshot.audiences = writes.contains(Self.privateMark) ? [] : Set(writes)
    }
}
