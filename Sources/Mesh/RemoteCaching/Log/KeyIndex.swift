// Says which segments of a log a reader needs for a key, so that it reads no others.
import Digests
import Wire

/// The index maps each key to the segments that are needed for it. A segment is needed for a key unless a later one has
/// an entry for it that is as good: of no earlier generation, and with a layer if the earlier entry has one. So the
/// last writer wins, but never over a refresh, and the order in which segments are added changes nothing.
struct KeyIndex: Equatable, Sendable {
    /// This is what the index needs of an entry under one of its keys.
    struct Key: Sendable {
        let hash: UInt64
        let generation: Int64
        let isOmitted: Bool
    }

    private struct Pointer: Equatable, Sendable {
        let segment: LogTag.ID
        let generation: Int64
        var isOmitted: Bool

        func supersedes(_ other: Pointer) -> Bool {
            segment >= other.segment && generation >= other.generation && (other.isOmitted || !isOmitted)
        }
    }

    /// The segments that were added. One that is not needed for any key is still among them.
    private(set) var covered: Set<LogTag.ID> = []
    /// By the first 64 bits of the key, the latest segment first.
    private var pointers: [UInt64: [Pointer]] = [:]

    /// The latest damaged segment that had a refreshed result. It may have outdated any earlier entry, so none of those is a
    /// hit. Their own refreshes still outdate.
    private(set) var lostRefresh: LogTag.ID?

    static func keys(of entries: [RemoteCacheEntry]) -> [Key] {
        entries.flatMap { entry in
            entry.keys.map {
                Key(hash: UInt64(leading: $0.rawBytes), generation: entry.generation, isOmitted: entry.isOmitted)
            }
        }
    }

    /// The segments whose deletion would change what a lookup finds.
    var needed: Set<LogTag.ID> { referenced.union([lostRefresh].compactMap(\.self)) }

    /// Of the tags of its log, those that no reader needs: superseded segments, and all indexes but the latest.
    func obsolete(among tags: some Collection<LogTag>) -> [LogTag] {
        let superseded = covered.subtracting(needed)
        let latest = tags.filter { $0.kind == .index }.map(\.id).max()
        return tags.filter { $0.kind == .index ? $0.id != latest : superseded.contains($0.id) }
    }

    private var referenced: Set<LogTag.ID> { Set(pointers.values.joined().map(\.segment)) }

    func predatesLostRefresh(_ segment: LogTag.ID) -> Bool { lostRefresh.map { segment <= $0 } ?? false }

    /// The latest first.
    func segments(for key: StageDigest) -> [LogTag.ID] {
        Set(pointers[UInt64(leading: key.rawBytes), default: []].map(\.segment)).sorted(by: >)
    }

    mutating func add(_ keys: [Key], as segment: LogTag.ID) {
        covered.insert(segment)
        for key in keys {
            add(Pointer(segment: segment, generation: key.generation, isOmitted: key.isOmitted), for: key.hash)
        }
    }

    /// Covers a segment that can't be read. If it was needed, earlier ones are no longer covered, as in `retain`.
    mutating func addDamaged(_ tag: LogTag) {
        if covered.contains(tag.id), referenced.contains(tag.id) { uncover(through: tag.id) }
        covered.insert(tag.id)
        guard tag.kind == .refresh, !predatesLostRefresh(tag.id) else { return }
        let earlier = pointers
        lostRefresh = tag.id
        pointers = [:]
        for (key, all) in earlier { for pointer in all { add(pointer, for: key) } }
    }

    /// Forgets the segments that were deleted. If one of them was needed, all earlier segments are no longer covered,
    /// because it may have superseded their entries.
    mutating func retain(where exists: (LogTag.ID) -> Bool) {
        if let lost = lostRefresh, !exists(lost) {
            lostRefresh = nil
            uncover(through: lost)
        }
        let deleted = covered.filter { !exists($0) }
        guard !deleted.isEmpty else { return }
        covered.subtract(deleted)
        if let latest = referenced.intersection(deleted).max() { uncover(through: latest) }
    }

    private mutating func uncover(through last: LogTag.ID) {
        covered = covered.filter { $0 > last }
        pointers = pointers.compactMapValues { all in
            let rest = all.filter { $0.segment > last }
            return rest.isEmpty ? nil : rest
        }
    }

    private mutating func add(_ pointer: Pointer, for key: UInt64) {
        var pointer = pointer
        if predatesLostRefresh(pointer.segment) {
            guard pointer.generation > 0 else { return }
            pointer.isOmitted = true
        }
        let old = pointers[key, default: []]
        guard !old.contains(where: { $0.supersedes(pointer) }) else { return }
        pointers[key] = (old.filter { !pointer.supersedes($0) } + [pointer]).sorted {
            ($0.segment, $0.generation) > ($1.segment, $1.generation)
        }
    }
}

/// First the sequence number and the hash of `lostRefresh`, or two zeros. Then for each segment its sequence number,
/// its hash and the count of its pointers; for each pointer the key's hash, the generation, and 1 if the entry is omitted.
/// All are varints.
extension KeyIndex {
    var encoded: [UInt8] {
        var bySegment: [LogTag.ID: [(key: UInt64, pointer: Pointer)]] = [:]
        for (key, all) in pointers {
            for pointer in all { bySegment[pointer.segment, default: []].append((key, pointer)) }
        }
        var bytes: [UInt8] = []
        for value in [UInt64(lostRefresh?.sequence ?? 0), lostRefresh?.hash ?? 0] { bytes.append(varint: value) }
        for segment in covered.sorted() {
            let own = bySegment[segment, default: []].sorted {
                ($0.key, $0.pointer.generation) < ($1.key, $1.pointer.generation)
            }
            for value in [UInt64(segment.sequence), segment.hash, UInt64(own.count)] { bytes.append(varint: value) }
            for (key, pointer) in own {
                for value in [key, UInt64(pointer.generation), pointer.isOmitted ? 1 : 0] {
                    bytes.append(varint: value)
                }
            }
        }
        return bytes
    }

    init(encoded bytes: ArraySlice<UInt8>) throws {
        var reader = ByteReader(bytes, varints: .canonical)
        func id() throws -> LogTag.ID {
            LogTag.ID(sequence: Int64(clamping: try reader.varint()), hash: try reader.varint())
        }
        if case let lost = try id(), lost != LogTag.ID(sequence: 0, hash: 0) { lostRefresh = lost }
        while !reader.isAtEnd {
            let segment = try id()
            covered.insert(segment)
            for _ in 0..<(try reader.varint()) {
                let key = try reader.varint()
                let generation = Int64(clamping: try reader.varint())
                add(Pointer(segment: segment, generation: generation, isOmitted: try reader.varint() != 0), for: key)
            }
        }
    }
}
