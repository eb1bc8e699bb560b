// Says which segments of a log a reader needs for a key, so that it reads no others.
import Digests
import Wire

/// A segment is needed for a key unless a later one has an entry for it that is as good: of no earlier generation, and
/// with a layer if the earlier entry has one. So the last writer wins, but never over a refresh, and the order in which
/// segments are added changes nothing.
struct KeyIndex: Equatable, Sendable {
    private struct Pointer: Equatable, Sendable {
        let segment: LogTag.ID
        let generation: Int64
        let isOmitted: Bool

        func supersedes(_ other: Pointer) -> Bool {
            segment >= other.segment && generation >= other.generation && (other.isOmitted || !isOmitted)
        }
    }

    /// The segments that were added. One that is not needed for any key is still among them.
    private(set) var covered: Set<LogTag.ID> = []
    /// By the first 64 bits of the key, the latest segment first.
    private var pointers: [UInt64: [Pointer]] = [:]

    /// The segments that some key needs.
    var needed: Set<LogTag.ID> { Set(pointers.values.joined().map(\.segment)) }

    /// The latest first.
    func segments(for key: StageDigest) -> [LogTag.ID] {
        Set(pointers[UInt64(leading: key.rawBytes), default: []].map(\.segment)).sorted(by: >)
    }

    mutating func add(_ entries: [CacheEntry], as segment: LogTag.ID) {
        covered.insert(segment)
        for entry in entries {
            let pointer = Pointer(segment: segment, generation: entry.generation, isOmitted: entry.isOmitted)
            for key in entry.keys { add(pointer, for: UInt64(leading: key.rawBytes)) }
        }
    }

    /// Forgets segments that were deleted or are damaged. If one of them was needed, all earlier segments are no longer
    /// covered, because it may have superseded their entries.
    mutating func remove(_ segments: Set<LogTag.ID>) {
        guard !segments.isEmpty else { return }
        covered.subtract(segments)
        guard let latest = needed.intersection(segments).max() else { return }
        covered = covered.filter { $0 > latest }
        pointers = pointers.compactMapValues { all in
            let rest = all.filter { $0.segment > latest }
            return rest.isEmpty ? nil : rest
        }
    }

    private mutating func add(_ pointer: Pointer, for key: UInt64) {
        let old = pointers[key, default: []]
        guard !old.contains(where: { $0.supersedes(pointer) }) else { return }
        pointers[key] = (old.filter { !pointer.supersedes($0) } + [pointer]).sorted {
            ($0.segment, $0.generation) > ($1.segment, $1.generation)
        }
    }
}

/// For each segment its sequence number, its hash and the count of its pointers; for each pointer the key's hash, the
/// generation, and 1 if the entry is omitted. All are varints.
extension KeyIndex {
    var encoded: [UInt8] {
        var bySegment: [LogTag.ID: [(key: UInt64, pointer: Pointer)]] = [:]
        for (key, all) in pointers {
            for pointer in all { bySegment[pointer.segment, default: []].append((key, pointer)) }
        }
        var bytes: [UInt8] = []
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
        while !reader.isAtEnd {
            let segment = LogTag.ID(sequence: Int64(clamping: try reader.varint()), hash: try reader.varint())
            covered.insert(segment)
            for _ in 0..<(try reader.varint()) {
                let key = try reader.varint()
                let generation = Int64(clamping: try reader.varint())
                add(Pointer(segment: segment, generation: generation, isOmitted: try reader.varint() != 0), for: key)
            }
        }
    }
}
