// Reads the log of one class in one cache.
import BlobStore
import Digests
import Synchronization
import Tasks

/// The log reads the latest stored index and the segments beyond it, and after that only the segments that a key needs.
/// A lookup never sees an index that covers only a part of the listing, and a damaged segment is a cache miss.
final class RemoteCacheLog: Sendable {
    /// Gives the blob that the tag names, or nil if that is missing or damaged.
    typealias Fetch = @Sendable (LogTag) async throws -> [UInt8]?

    static let readsAtOnce = 16
    /// This many segments beyond the latest index call for a new one. A log of N segments waits for √N if that is more,
    /// because its indexes are large.
    private static let unindexedMax = 8

    private struct State {
        var index = KeyIndex()
        var tags = RemoteCacheListing.Log()
        /// The version of the listing that `tags` came from.
        var version = Int.min
        /// `index` covers all of `tags`, and points to no damaged segment.
        var isComplete = false
        /// The segments below this sequence number were in an index that `dueIndex` gave.
        var indexedBelow: Int64 = 0
        /// The stored index that `index` began as.
        var origin: LogTag?
        /// The latest stored index misleads its readers: it is damaged, or names segments that are damaged or gone.
        var isStoredIndexStale = false
        var damaged: Set<LogTag.ID> = []
        var segments = BoundedCache<LogTag.ID, RemoteCacheSegment>(capacity: 256)
    }

    let name: String
    private let fetch: Fetch
    private let noteDamage: @Sendable () -> Void
    private let state = Mutex(State())
    /// The key is a segment that is being read, or nil for an update of the index.
    private let flights = SingleFlight<LogTag.ID?>()

    init(_ name: String, noteDamage: @escaping @Sendable () -> Void, fetch: @escaping Fetch) {
        self.name = name
        self.noteDamage = noteDamage
        self.fetch = fetch
    }

    /// As `KeyIndex.lostRefresh`, by what has been read so far. Entries of format 1 are earlier than all segments.
    var hasLostRefresh: Bool { state.withLock { $0.index.lostRefresh != nil } }

    /// For each key the segments that it needs, the latest first.
    func segments(for keys: [StageDigest], in listing: RemoteCacheListing) async throws -> [[RemoteCacheSegment]] {
        while true {
            try await follow(listing)
            let found = state.withLock { state -> (ids: [[LogTag.ID]], tags: [LogTag])? in
                guard state.isComplete else { return nil }
                let ids = keys.map(state.index.segments)
                return (ids, Set(ids.joined()).compactMap { state.tags.segments[$0] })
            }
            guard let (ids, tags) = found else { continue }
            let read = try await mapBounded(tags, atOnce: Self.readsAtOnce) { try await self.segment(at: $0) }
            // A segment is damaged, so the index must drop it before the lookup is retried.
            if read.contains(where: { $0 == nil }) {
                state.withLock { $0.isComplete = false }
                continue
            }
            let hidden = state.withLock { state in Set(tags.map(\.id).filter(state.index.predatesLostRefresh)) }
            let byID = Dictionary(
                uniqueKeysWithValues: zip(tags.map(\.id), read.compactMap(\.self)).map {
                    ($0, hidden.contains($0) ? $1.withoutResults : $1)
                })
            return ids.map { $0.compactMap { byID[$0] } }
        }
    }

    /// Caches a segment that this process has written, so that it need not be downloaded.
    func note(_ segment: RemoteCacheSegment, at tag: LogTag) { state.withLock { $0.segments[tag.id] = segment } }

    /// The index that a writer should add to the log, if any. A damaged segment is covered, so that no reader tries it again.
    func dueIndex(in listing: RemoteCacheListing) async throws -> KeyIndex? {
        try await follow(listing)
        return state.withLock { state in
            let segments = state.tags.segments.keys
            let indexed = max(state.tags.indexes.last?.id.sequence ?? 0, state.indexedBelow)
            let limit = max(Self.unindexedMax, Int(Double(segments.count).squareRoot()))
            guard state.isComplete,
                state.isStoredIndexStale || segments.count(where: { $0.sequence >= indexed }) >= limit
            else { return nil }
            state.isStoredIndexStale = false
            state.indexedBelow = state.tags.sequence + 1
            return state.index
        }
    }

    /// As `KeyIndex.obsolete`.
    func obsoleteTags(in listing: RemoteCacheListing) async throws -> [String] {
        try await follow(listing)
        return state.withLock { state in
            guard state.isComplete else { return [] }
            return state.index.obsolete(among: state.tags.segments.values + state.tags.indexes).map(\.description)
        }
    }

    // MARK: Following the listing

    private func follow(_ listing: RemoteCacheListing) async throws {
        while state.withLock({ $0.version < listing.version || !$0.isComplete }) {
            try await flights.share(nil) { try await update(to: listing) }
        }
    }

    /// Lookups wait meanwhile, so that none sees an index that covers only a part of the log.
    private func update(to listing: RemoteCacheListing) async throws {
        let (tags, stored) = state.withLock { state -> (RemoteCacheListing.Log, LogTag?) in
            if state.version < listing.version {
                state.tags = listing[name]
                state.version = listing.version
            }
            state.isComplete = false
            let tags = state.tags
            let unknownCount = tags.segments.keys.count { !state.index.covered.contains($0) }
            let isBehind = state.index.covered.isEmpty || unknownCount > Self.readsAtOnce
            return (tags, isBehind && tags.indexes.last != state.origin ? tags.indexes.last : nil)
        }
        if let stored {
            // The segments beyond the index are read at the same time.
            let later = tags.segments.values.filter { $0.id.sequence >= stored.id.sequence }
            async let _ = mapBounded(Array(later.prefix(Self.readsAtOnce)), atOnce: Self.readsAtOnce) {
                try await self.segment(at: $0)
            }
            try await start(from: stored)
            try await cover(tags)
        } else {
            try await cover(tags)
        }
        state.withLock { $0.isComplete = true }
    }

    private func start(from tag: LogTag) async throws {
        let index = try await contents(at: tag).flatMap { try? KeyIndex(encoded: $0) }
        state.withLock { state in
            state.origin = tag
            state.isStoredIndexStale = index == nil
            if let index { state.index = index }
        }
    }

    /// New segments are added before missing ones are removed: most that pruning deletes are superseded by new ones.
    private func cover(_ tags: RemoteCacheListing.Log) async throws {
        repeat {
            let open = state.withLock { state in tags.segments.values.filter { !state.index.covered.contains($0.id) } }
            _ = try await mapBounded(open, atOnce: Self.readsAtOnce) { [self] tag in
                let keys = KeyIndex.keys(of: try await segment(at: tag)?.entries ?? [])
                state.withLock { $0.index.add(keys, as: tag.id) }
            }
        } while state.withLock({ Self.removeMissing(from: &$0) })
    }

    /// Drops deleted and damaged segments from the index. Returns whether that left listed segments uncovered.
    private static func removeMissing(from state: inout State) -> Bool {
        let listed = state.tags.segments
        state.index.retain { listed[$0] != nil }
        state.damaged = state.damaged.filter { listed[$0] != nil }
        for tag in state.damaged.compactMap({ listed[$0] }) { state.index.addDamaged(tag) }
        guard state.index.covered.count < state.tags.segments.count else { return false }
        state.isStoredIndexStale = state.isStoredIndexStale || !state.tags.indexes.isEmpty
        return true
    }

    // MARK: Blobs

    /// Returns nil for a damaged segment.
    private func segment(at tag: LogTag) async throws -> RemoteCacheSegment? {
        try await flights.share(tag.id) {
            let (known, isDamaged) = state.withLock { ($0.segments[tag.id], $0.damaged.contains(tag.id)) }
            if known != nil || isDamaged { return known }
            let segment = try await contents(at: tag).flatMap { RemoteCacheSegment(encoded: $0) }
            state.withLock { state in
                state.segments[tag.id] = segment
                guard segment == nil else { return }
                state.damaged.insert(tag.id)
                state.isStoredIndexStale = true
            }
            if segment == nil { noteDamage() }
            return segment
        }
    }

    private func contents(at tag: LogTag) async throws -> ArraySlice<UInt8>? {
        guard tag.size <= tag.kind.bytesMax else { return nil }
        return try await fetch(tag).flatMap { RemoteCacheImage.contents(of: $0, at: tag) }
    }
}
