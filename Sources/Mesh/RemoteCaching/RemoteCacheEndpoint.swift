// Reads and checks the entries of one remote cache, and appends new ones.
import Digests
import Images
import Registry
import Stages
import Synchronization
import Tasks

/// An endpoint is one remote cache, used as an append-only log. Each segment and index gets a new tag. So writers need
/// no lock, tags may be immutable, and no manifest is left without a tag.
package final class RemoteCacheEndpoint: Sendable {
    /// A blob is missing because its tag was deleted since the listing, which is no damage.
    private struct DeletedTag: Error {}

    let storage: any RemoteCacheStorage
    let host: RemoteCacheHost
    let transfers: RemoteCacheTransfers
    private let reads: TimedReads
    private let lister: RemoteCacheLister
    /// By class.
    private let logs = Mutex<[String: RemoteCacheLog]>([:])
    private let sequence = Mutex<Int64>(0)
    /// The latest segment with a refresh, until its `RefreshMarker` is written. A retry does not write that segment again.
    private let unmarked = Mutex<EncodedDocument?>(nil)

    package init(_ storage: any RemoteCacheStorage, on host: RemoteCacheHost) {
        self.storage = storage
        self.host = host
        reads = TimedReads(budget: storage.repository.flatMap(host.budget))
        transfers = RemoteCacheTransfers(storage, on: host, reads: reads)
        lister = RemoteCacheLister(storage, reads: reads, usesMarkers: host.isNode)
    }

    var name: String { storage.name }
    var hasFailed: Bool { reads.hasFailed }

    /// Lets the first lookup's listing overlap with the caller's other requests.
    package func beginListing() { lister.begin() }

    /// Every request to the cache must run in here.
    func withinBudget<Value>(_ requests: () async throws -> Value) async throws -> Value {
        try await reads.withinBudget(requests)
    }

    // MARK: Reading

    /// A failure is a warning and a miss.
    ///
    /// - Parameter time: as in `RemoteCacheLister.listing`.
    func lookUp(_ keys: [StageDigest], of partition: String, since time: ContinuousClock.Instant?) async
        -> RemoteCacheLookup
    {
        guard !keys.isEmpty, !reads.isPaused else { return RemoteCacheLookup() }
        do {
            guard host.isNode else { return try await listAndRead(keys, of: partition, since: time) }
            // A node has no budget, and must answer within the timeout of its client's RPC.
            return try await reads.run { try await self.listAndRead(keys, of: partition, since: time) }
        } catch {
            guard !Task.isCancelled else { return RemoteCacheLookup() }
            reads.noteFailure()
            warn("\(error)")
            return RemoteCacheLookup()
        }
    }

    /// A writer's lookup, which must not take a failure for a miss.
    func existing(_ keys: [StageDigest], of partition: String, since time: ContinuousClock.Instant?) async throws
        -> RemoteCacheLookup
    {
        try await read(keys, of: partition, in: try await lister.listing(since: time))
    }

    /// The segment's entries under the key that count.
    func trusted(_ key: StageDigest, in segment: RemoteCacheSegment, of partition: String) -> [RemoteCacheEntry] {
        let refreshMax = StepChoice.refreshMax(at: host.now() * 1_000)
        return segment[key].filter { $0.generation <= refreshMax && host.trust.accepts($0, of: partition) }
    }

    /// 0.3.0 did not list tags, so its users' credentials may lack that right.
    private func listAndRead(_ keys: [StageDigest], of partition: String, since time: ContinuousClock.Instant?)
        async throws -> RemoteCacheLookup
    {
        let listing: RemoteCacheListing
        do {
            listing = try await lister.listing(since: time)
        } catch let error as RegistryError where ![.rateLimited, .unavailable, .unreachable].contains(error.kind) {
            let lookup = try await read(keys, of: partition, in: nil)
            warn("\(error); this build finds only what weft 0.3.0 wrote, which a later --no-cache may have replaced")
            return lookup
        }
        return try await read(keys, of: partition, in: listing)
    }

    /// Without a listing, only entries of format 1 can be found.
    private func read(_ keys: [StageDigest], of partition: String, in listing: RemoteCacheListing?) async throws
        -> RemoteCacheLookup
    {
        async let older = mapBounded(keys, atOnce: RemoteCacheLog.readsAtOnce) {
            try await self.format1Segment($0, of: partition, listed: listing?.format1Tags)
        }
        var needed = [[RemoteCacheSegment]](repeating: [], count: keys.count)
        var open = listing
        while let listing = open.take() {
            do { needed = try await log(of: partition).segments(for: keys, in: listing) } catch is DeletedTag {
                open = try await lister.listing(since: nil)
            }
        }
        let format1 = try await older.map { [isLost = log(of: partition).hasLostRefresh] in
            isLost ? $0?.withoutResults : $0
        }
        var lookup = RemoteCacheLookup()
        var seen: Set<ObjectIdentifier> = []
        for (key, segments) in zip(keys, zip(needed, format1).map { $0 + [$1].compactMap(\.self) }) {
            lookup.entries[key] = segments.flatMap { trusted(key, in: $0, of: partition) }
            lookup.segments += segments.filter { seen.insert(ObjectIdentifier($0)).inserted }
        }
        return lookup
    }

    private func format1Segment(_ key: StageDigest, of partition: String, listed: Set<String>?) async throws
        -> RemoteCacheSegment?
    {
        guard listed?.isEmpty != true else { return nil }
        let tag = Format1.tag(of: key, partition: partition, scope: storage.scope)
        guard listed?.contains(tag) ?? true,
            let bytes = try await reads.run({ [storage] in try await storage.manifest(at: tag) })
        else { return nil }
        guard case .image(let manifest)? = try? ManifestDocument(bytes, contentType: nil),
            let segment = Format1.segment(manifest, of: partition), segment.entries[0].keys.contains(key)
        else {
            host.warn(damage)
            return nil
        }
        return segment
    }

    private func log(of partition: String) -> RemoteCacheLog {
        logs.withLock { logs in
            if let log = logs[partition] { return log }
            let log = RemoteCacheLog(
                RemoteCacheTag.log(scope: storage.scope, partition: partition),
                noteDamage: { [host, damage] in host.warn(damage) },
                fetch: { [storage, reads, lister] tag in
                    if let blob = try await reads.run({ try await storage.document(tag.blob) }) { return blob }
                    guard try await lister.listing(since: .now)[tag.log].contains(tag) else { throw DeletedTag() }
                    return nil
                })
            logs[partition] = log
            return log
        }
    }

    private var damage: String { "the cache \(name) has a damaged entry, which counts as a miss" }

    private func warn(_ reason: String) {
        if reads.mayWarn() { host.warn("cannot read the cache \(name): \(reason)") }
    }

    // MARK: Writing

    /// Adds the entries as one segment, and an index if one is due. The cache must have their blobs.
    ///
    /// - Parameter isRefresh: an entry outdates what the cache had under its key.
    func append(_ entries: [RemoteCacheEntry], of partition: String, isRefresh: Bool = false) async throws {
        let log = log(of: partition)
        if !entries.isEmpty {
            let segment = RemoteCacheSegment(entries.map { [now = host.now()] in stamped($0, at: now, for: partition) })
            let kind = RemoteCacheImage.Kind.segment(
                isRefresh: entries.contains { $0.generation > 0 }, usedAt: segment.usedAt)
            let image = try await put(kind, in: log, segment.encoded, naming: segment.blobs)
            log.note(segment, at: image.tag)
            lister.note(image.tag.description)
            if isRefresh, host.isNode { unmarked.withLock { $0 = image.manifest } }
        }
        if let manifest = unmarked.withLock({ $0 }) {
            let marker = try await lister.unusedMarker()
            try await withinBudget { try await storage.put(manifest, at: marker.description) }
            unmarked.withLock { if $0?.digest == manifest.digest { $0 = nil } }
        }
        // Readers do without an index, and a later writer tries again.
        guard let index = try? await log.dueIndex(in: lister.listing(since: nil)),
            let image = try? await put(.index, in: log, index.encoded, naming: [])
        else { return }
        lister.note(image.tag.description)
    }

    /// Ends an export. Obsolete tags can be dropped safely, because they stay obsolete whatever other writers add.
    func commit(_ partition: String) async throws {
        try await storage.commit {
            Set((try? await log(of: partition).obsoleteTags(in: lister.listing(since: nil))) ?? [])
        }
    }

    private func stamped(_ entry: RemoteCacheEntry, at now: Int64, for partition: String) -> RemoteCacheEntry {
        var entry = entry
        entry.usedAt = now
        entry.seal = entry.seal ?? host.trust.seal(of: entry, for: partition)
        return entry
    }

    func segmentCount(of partition: String) async -> Int {
        (try? await lister.listing(since: nil))?[log(of: partition).name].segments.count ?? 0
    }

    /// The sequence number is above all that this writer has seen, whatever clocks gave those.
    private func put(
        _ kind: RemoteCacheImage.Kind, in log: RemoteCacheLog, _ contents: [UInt8], naming blobs: [RemoteCacheBlob]
    )
        async throws -> RemoteCacheImage
    {
        let listed = try await lister.listing(since: nil)[log.name].sequence
        let now = host.now()
        let number = sequence.withLock { last in
            last = min(max(now, max(listed, last) + 1), LogTag.sequenceMax)
            return last
        }
        let image = try RemoteCacheImage(kind, log: log.name, sequence: number, contents: contents, blobs: blobs)
        try await withinBudget {
            _ = try await mapBounded(image.parts, atOnce: image.parts.count) { [storage] part in
                try await storage.write(part.descriptor, mountFrom: nil, replacing: true, source: part.source)
            }
            try await storage.put(image.manifest, at: image.tag.description)
        }
        reads.noteAnswer()
        return image
    }
}
