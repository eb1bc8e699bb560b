// Encodes the stored record of a cache's snapshots on a host, and the header that is sent with a snapshot.
package import Digests
import Mirroring
import Stages
import Wire

/// `CacheMountKey` identifies a cache within one `CachePartition`. No step of another partition mounts that cache.
package struct CacheMountKey: Hashable, Sendable {
    /// `MountedCache.id`, or `CacheMountUse.cache` for a history.
    package let cache: BlobDigest
    package let partition: String

    package init(cache: BlobDigest, partition: String) {
        self.cache = cache
        self.partition = partition
    }

    /// Reads the start of a record.
    init(from reader: inout ByteReader) throws {
        self.init(cache: try reader.digest(), partition: String(decoding: try reader.bytes(), as: UTF8.self))
    }

    /// The digest that names the cache's files in the store.
    var digest: BlobDigest { BlobDigest(of: Array("\(cache.hex) \(partition)".utf8)) }
}

/// `SnapshotRecord` is the stored state of one cache. The format is a sequence of varints, digests of 32 bytes, and lists
/// with their count in front. An optional value is a list of at most one.
struct SnapshotRecord: Equatable {
    let key: CacheMountKey
    var snapshots = MountSnapshots()

    init(key: CacheMountKey) { self.key = key }

    var encoded: [UInt8] {
        var bytes = key.cache.rawBytes
        bytes.append(lengthPrefixed: key.partition.utf8)
        bytes.append(signed: snapshots.generation)
        bytes.append(list: snapshots.all) { $0 += $1.encoded }
        return bytes
    }

    init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        key = try CacheMountKey(from: &reader)
        snapshots.generation = try reader.signed()
        snapshots.all = try reader.list { try MountSnapshot(from: &$0) }
    }
}

/// `SnapshotHeader` goes to another node or a remote cache with a snapshot's files. It is `mark`, the snapshot without its
/// layers, and its record of inputs.
package struct SnapshotHeader {
    /// The headers of copies begin with the digest of a directory.
    private static let mark = BlobDigest(of: Array("weft-snapshot 3".utf8))

    var snapshot: MountSnapshot
    var inputs: [UInt8] = []

    init(_ snapshot: MountSnapshot, inputs: [UInt8]) {
        self.snapshot = snapshot
        self.snapshot.layers = []
        self.snapshot.usedAt = 0
        self.inputs = inputs
    }

    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        guard bytes.starts(with: Self.mark.rawBytes) else {
            self.init(try StoredCopy(from: &reader).snapshot, inputs: [])
            return
        }
        _ = try reader.digest()
        self.init(try MountSnapshot(from: &reader), inputs: try reader.bytes())
    }

    package var encoded: [UInt8] {
        var bytes = Self.mark.rawBytes + snapshot.encoded
        bytes.append(lengthPrefixed: inputs)
        return bytes
    }

    /// The names by which later builds ask for the snapshot.
    package var writes: [BlobDigest] { snapshot.summary.writes }
}

extension MountSnapshot {
    fileprivate var encoded: [UInt8] {
        var bytes = id.rawBytes + directory.rawBytes
        let optionals = [step, firstWriter].map { [$0].compactMap(\.self) }
        for ids in [summary.writes, summary.needed, parents, refused, audiences.sorted()] + optionals {
            bytes.append(list: ids) { $0 += $1.rawBytes }
        }
        for number in [summary.generation, usedAt] { bytes.append(signed: number) }
        bytes.append(list: [newest].compactMap(\.self)) { $0.append(varint: $1.zigzag) }
        bytes.append((hasSecrets ? 1 : 0) | (isForeign ? 2 : 0))
        for names in [actors.clients, actors.nodes] { bytes.append(list: names) { $0.append(lengthPrefixed: $1.utf8) } }
        bytes.append(list: unconfirmed.sorted { $0.lexicographicallyPrecedes($1) }) { $0.append(lengthPrefixed: $1) }
        bytes.append(list: bases) { bytes, base in
            bytes += base.id.rawBytes
            bytes.append(list: [base.step].compactMap(\.self)) { $0 += $1.rawBytes }
        }
        bytes.append(list: layers) { bytes, layer in
            bytes += layer.name.rawBytes
            for number in [layer.entryCount, layer.byteCount] { bytes.append(signed: number) }
            for hash in [layer.fingerprint, layer.boot] { bytes.append(varint: hash) }
        }
        return bytes
    }

    fileprivate init(from reader: inout ByteReader) throws {
        self.init(id: try reader.digest(), directory: try reader.digest(), generation: 0)
        summary.writes = try reader.digests()
        summary.needed = try reader.digests()
        parents = try reader.digests()
        refused = try reader.digests()
        audiences = Set(try reader.digests())
        step = try reader.digests().first
        firstWriter = try reader.digests().first
        summary.generation = try reader.signed()
        usedAt = try reader.signed()
        newest = try reader.list { Int64(zigzag: try $0.varint()) }.first
        let flags = try reader.byte()
        hasSecrets = flags & 1 != 0
        isForeign = flags & 2 != 0
        actors = Actors(clients: try reader.texts(), nodes: try reader.texts())
        unconfirmed = Set(try reader.list { try $0.bytes() })
        bases = try reader.list { Base(id: try $0.digest(), step: try $0.digests().first) }
        layers = try reader.list {
            Layer(
                name: try $0.digest(), entryCount: try $0.signed(), byteCount: try $0.signed(),
                fingerprint: try $0.varint(), boot: try $0.varint())
        }
    }
}

extension ByteReader {
    mutating func digests() throws -> [BlobDigest] { try list { try $0.digest() } }

    fileprivate mutating func texts() throws -> [String] {
        try list { String(decoding: try $0.bytes(), as: UTF8.self) }
    }
}
