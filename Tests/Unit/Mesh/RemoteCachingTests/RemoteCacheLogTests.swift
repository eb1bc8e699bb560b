// Readers of a log find the same entries with an index as without, whatever was pruned or damaged since it was written.
import Digests
import Images
import Synchronization
import TestSupport
import Testing
import Wire

@testable import RemoteCaching

/// One log's tags and blobs.
private final class StoredLog: Sendable {
    private static let name = RemoteCacheTag.log(scope: "", partition: "")

    private let state = Mutex((blobs: [LogTag: [UInt8]](), version: 0))

    var tags: [LogTag] { state.withLock { $0.blobs.keys.sorted { $0.id < $1.id } } }

    var listing: RemoteCacheListing {
        var listing = RemoteCacheListing(tags.map(\.description), scope: "")
        listing.version = state.withLock { $0.version }
        return listing
    }

    func reader() -> RemoteCacheLog {
        RemoteCacheLog(Self.name, noteDamage: {}, fetch: { tag in self.state.withLock { $0.blobs[tag] } })
    }

    func set(_ blob: [UInt8]?, at tag: LogTag) {
        state.withLock { state in
            state.blobs[tag] = blob
            state.version += 1
        }
    }

    @discardableResult
    func add(_ kind: LogTag.Kind, _ contents: [UInt8], sequence: Int64) throws -> LogTag {
        let wanted: RemoteCacheImage.Kind = kind == .index ? .index : .segment(isRefresh: kind == .refresh, usedAt: 0)
        let image = try RemoteCacheImage(wanted, log: Self.name, sequence: sequence, contents: contents, blobs: [])
        set(image.parts[0].bytes, at: image.tag)
        return image.tag
    }

    func entries(_ keys: [StageDigest], by reader: RemoteCacheLog) async throws -> [[RemoteCacheEntry]] {
        zip(keys, try await reader.segments(for: keys, in: listing)).map { key, segments in segments.flatMap { $0[key] }
        }
    }
}

@Suite struct `The log of a remote cache` {
    private static let names = ["a", "b", "c", "d"]
    private static let keys = names.map(Sample.key)

    @Test func `lets the last writer win, but not over a refresh`() async throws {
        let stored = StoredLog()
        let (refreshed, omitted) = (Sample.entry("b", refreshedAt: 1), Sample.entry("c", refreshedAt: 1).omitting)
        let last = Self.names.map { Sample.entry($0, result: "last") }
        let segments = [Self.names.map { Sample.entry($0) }, [refreshed, omitted], last, [last[3].omitting]]
        for (number, entries) in segments.enumerated() {
            try stored.add(.segment, RemoteCacheSegment(entries).encoded, sequence: Int64(number))
        }
        let found = try await stored.entries(Self.keys, by: stored.reader())
        let lookup = RemoteCacheLookup(entries: Dictionary(uniqueKeysWithValues: zip(Self.keys, found)))
        #expect(Self.keys.map(lookup.current) == [last[0], refreshed, nil, last[3]])
        #expect(try await stored.reader().obsoleteTags(in: stored.listing) == [stored.tags[0].description])
    }

    @Test func `gives only refreshes from before a damaged refresh, as long as that is listed`() async throws {
        let (stored, entries) = (StoredLog(), Self.names.map { Sample.entry($0, refreshedAt: $0 == "b" ? 1 : 0) })
        let node = stored.reader()
        try stored.add(.segment, RemoteCacheSegment([entries[0]]).encoded, sequence: 1)
        #expect(try await stored.entries(Self.keys, by: node) == [[entries[0]], [], [], []])
        let lost = try stored.add(.refresh, [], sequence: 3)
        try stored.add(.segment, RemoteCacheSegment([entries[2]]).encoded, sequence: 4)
        try stored.add(
            .index, try #require(try await stored.reader().dueIndex(in: stored.listing)).encoded, sequence: 5)
        try stored.add(.segment, RemoteCacheSegment([entries[1]]).encoded, sequence: 2)
        for reader in [node, stored.reader()] {
            #expect(try await stored.entries(Self.keys, by: reader) == [[], [entries[1].omitting], [entries[2]], []])
            #expect(reader.hasLostRefresh)
        }
        stored.set(nil, at: lost)
        for reader in [node, stored.reader()] {
            #expect(try await stored.entries(Self.keys, by: reader) == entries.prefix(3).map { [$0] } + [[]])
        }
    }

    @Test(arguments: UInt64(0)..<20) func `gives the same entries to all its readers`(seed: UInt64) async throws {
        var random = SeededNumbers(seed: seed)
        let stored = StoredLog()
        let node = stored.reader()
        var intact: [LogTag: [RemoteCacheEntry]] = [:]
        for round in Int64(0)..<60 {
            switch Int.random(in: 0..<10, using: &random) {
            case 0:
                // Pruning by a budget can delete any tag.
                guard let tag = stored.tags.randomElement(using: &random) else { continue }
                stored.set(nil, at: tag)
                intact[tag] = nil
            case 1:
                for tag in try await stored.reader().obsoleteTags(in: stored.listing).compactMap(LogTag.init) {
                    stored.set(nil, at: tag)
                    intact[tag] = nil
                }
            default:
                let entries = Self.names.shuffled(using: &random).prefix(.random(in: 1...2, using: &random)).map {
                    name in
                    let entry = Sample.entry(name, result: "\(round)", refreshedAt: .random(in: 0...2, using: &random))
                    return Int.random(in: 0..<4, using: &random) == 0 ? entry.omitting : entry
                }
                // A slow writer's segment sorts before some that are there already.
                let sequence = 10 + round - .random(in: 0...5, using: &random)
                let tag = try stored.add(.segment, RemoteCacheSegment(entries).encoded, sequence: sequence)
                if Int.random(in: 0..<10, using: &random) == 0 {
                    stored.set([0], at: tag)
                } else {
                    intact[tag] = entries
                }
                if let index = try await stored.reader().dueIndex(in: stored.listing) {
                    try stored.add(.index, index.encoded, sequence: 10 + round)
                }
            }
            let expected = Self.keys.map { Self.latest($0, among: intact) }
            #expect(try await stored.entries(Self.keys, by: stored.reader()) == expected, "round \(round)")
            #expect(try await stored.entries(Self.keys, by: node) == expected, "round \(round)")
        }
    }

    /// By the definition, without an index.
    private static func latest(_ key: StageDigest, among segments: [LogTag: [RemoteCacheEntry]]) -> [RemoteCacheEntry] {
        let all = segments.sorted { $0.key.id > $1.key.id }.flatMap(\.value).filter { $0.keys == [key] }
        return all.enumerated().filter { place, entry in
            !all[..<place].contains { $0.generation >= entry.generation && (entry.isOmitted || !$0.isOmitted) }
        }.map(\.element)
    }

    @Test func `has the index that it had`() throws {
        var index = KeyIndex()
        index.add(KeyIndex.keys(of: [Sample.entry(refreshedAt: 3).omitting]), as: LogTag.ID(sequence: 1, hash: 2))
        index.add([], as: LogTag.ID(sequence: 4, hash: 5))
        var key: [UInt8] = []
        key.append(varint: UInt64(leading: Sample.key("a").rawBytes))
        let bytes = [0, 0, 1, 2, 1] + key + [3, 1, 4, 5, 0]
        #expect(index.encoded == bytes)
        #expect(try KeyIndex(encoded: bytes[...]) == index)
        #expect(throws: (any Error).self) { try KeyIndex(encoded: bytes.dropLast()) }
    }
}
