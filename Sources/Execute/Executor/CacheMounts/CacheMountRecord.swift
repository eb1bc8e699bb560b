// Encodes the stored record of a cache's copies on a host, and the entry that is sent with a copy.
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

    /// The digest that names the cache's files in the store.
    var digest: BlobDigest { BlobDigest(of: Array("\(cache.hex) \(partition)".utf8)) }
}

/// `CacheMountRecord` is the stored state of all copies of one cache. The format is a sequence of varints, digests of 32
/// bytes, and lists with their count in front. An optional value is a list of at most one. The entries' logs come last.
struct CacheMountRecord: Equatable {
    let key: CacheMountKey
    var copies: CacheMountCopies

    init(key: CacheMountKey, copies: CacheMountCopies = CacheMountCopies()) {
        self.key = key
        self.copies = copies
    }

    var encoded: [UInt8] {
        var bytes = key.cache.rawBytes
        bytes.append(lengthPrefixed: key.partition.utf8)
        bytes.append(signed: copies.generation)
        bytes.append(list: copies.entries) { $0 += $1.encoded }
        for entry in copies.entries { bytes.append(lengthPrefixed: entry.encodedLog) }
        return bytes
    }

    init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        key = CacheMountKey(cache: try reader.digest(), partition: String(decoding: try reader.bytes(), as: UTF8.self))
        copies = CacheMountCopies()
        copies.generation = try reader.signed()
        copies.entries = try reader.list { try CacheMountCopies.Entry(from: &$0) }
        for index in copies.entries.indices { try copies.entries[index].readLog(try reader.bytes()) }
    }
}

extension CacheMountCopies.Entry {
    var encoded: [UInt8] {
        var bytes = place.directory.rawBytes + head.rawBytes
        bytes.append(varint: UInt64(place.number))
        for ids in [copy.writes, copy.missing] { bytes.append(list: ids) { $0 += $1.rawBytes } }
        for number in [copy.generation, usedAt, copy.moveTime, measureAt] { bytes.append(signed: number) }
        bytes.append(list: [copy.untrackedUntil].compactMap(\.self)) { $0.append(signed: $1) }
        bytes.append(list: steps.sorted { $0.key < $1.key }) { bytes, step in
            bytes += step.key.rawBytes
            bytes.append(signed: step.value)
        }
        bytes.append(list: [origin].compactMap(\.self)) { $0 += $1.head.rawBytes + $1.files.rawBytes }
        bytes.append(isUpdating ? 1 : 0)
        return bytes
    }

    init(from reader: inout ByteReader) throws {
        let directory = try reader.digest()
        let head = try reader.digest()
        let place = CacheMountCopies.Place(directory: directory, number: try reader.number())
        let copy = CacheMountCopy(
            writes: try reader.list { try $0.digest() }, missing: try reader.list { try $0.digest() },
            generation: try reader.signed())
        self.init(place: place, copy: copy, head: head, usedAt: try reader.signed())
        self.copy = copy
        self.copy.moveTime = try reader.signed()
        measureAt = try reader.signed()
        self.copy.untrackedUntil = try reader.list { try $0.signed() }.first
        steps = Dictionary(try reader.list { (try $0.digest(), try $0.signed()) }) { $1 }
        origin = try reader.list { CacheMountCopies.Origin(head: try $0.digest(), files: try $0.digest()) }.first
        isUpdating = try reader.byte() == 1
    }
}
