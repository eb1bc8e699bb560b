// Writes a cache mount to a remote cache.
import BlobStore
import Digests
import Executor
import Images
import Layers
import Linux
import Mirroring
import Stages

// Safety: buffers are passed on for the length of a call only.

/// An export reuses the packs of the mount's last entries and of those that it may have started from, and uploads the
/// remaining contents as one new pack. It never exports the files of a snapshot that is not cleared for the cache's
/// audience.
struct MountExport: Sendable {
    /// Once there are this many packs, all but the first are merged.
    private static let packsMax = 16

    let cache: RemoteCacheEndpoint
    let caches: HostCacheMounts
    let audience: BlobDigest
    /// The build's `--cache-from`.
    var sources: [NamedRemoteCache] = []

    static func audience(of caches: [RemoteCacheEndpoint]) -> BlobDigest {
        let places = Set(caches.map(\.storage.readers)).sorted()
        return BlobDigest(of: Array((["weft-audience"] + places).joined(separator: "\n").utf8))
    }

    private var host: RemoteCacheHost { cache.host }

    /// - Parameter since: as in `RemoteCacheLister.listing`.
    func export(_ use: MountUse, since: ContinuousClock.Instant) async throws {
        let partition = use.request.partition
        let mount = use.request.need.cache
        let isAllowed = caches.mayExport(use.request, to: audience)
        guard isAllowed || use.wasEmptied else { return }
        let steps: [BlobDigest?] = [use.step] + use.otherSteps + [nil]
        let keys = steps.map { MountSummary.key(of: mount, step: $0) }
        let known = try await cache.existing([keys[0], keys[keys.count - 1]], of: partition, since: since)
        let own = known.current(keys[0])
        let latest = known.current(keys[keys.count - 1])
        var summary = MountSummary(directory: use.request.directory)
        summary.epoch = max(latest?.generation ?? 0, own?.generation ?? 0) + (use.wasEmptied ? 1 : 0)
        func append(_ summary: MountSummary, _ blobs: [RemoteCacheBlob]) async throws {
            let entry = RemoteCacheEntry(keys: keys, content: .mount(summary), blobs: blobs)
            try await cache.append([entry], of: partition, isRefresh: use.wasEmptied)
        }
        guard isAllowed else {
            // An entry without blobs only ends the earlier epoch.
            if own ?? latest != nil { try await append(summary, []) }
            return
        }
        let index = await index(of: own)
        // The snapshot of a step's writers stays the same for many jobs.
        if let own, let index, host.isFresh(own), own.mount?.epoch == summary.epoch,
            !own.blobs.contains(where: host.isDamaged),
            let header = try? SnapshotHeader(encoded: index.header), caches.isSnapshot(of: use.request, header)
        {
            return
        }
        // An emptied mount must leave none of the old files in the cache.
        var packs: [(ContentPack, RemoteCacheBlob)] = []
        if !use.wasEmptied {
            packs = self.packs(of: own, index)
            for entry in await [latest].compactMap(\.self) + origins(of: use, since: since) where entry != own {
                packs += self.packs(of: entry, await self.index(of: entry)).filter { new in
                    !packs.contains { $0.1 == new.1 }
                }
            }
        }
        guard let (measured, blobs, added) = try await snapshot(use, summary, earlier: own?.mount, packs) else {
            return
        }
        for blob in added { try await cache.transfers.upload(blob) }
        do { try await append(measured, blobs) } catch {
            // An earlier pack may be gone.
            for (_, blob) in packs { host.note(blob, isDamaged: true) }
            throw error
        }
        for blob in added { host.note(blob, isDamaged: false) }
    }

    /// Returns the entries that the mount may have started from, in other logs beside the same blobs: those of a review's
    /// protected refs, of a client's class, and of another tag.
    private func origins(of use: MountUse, since: ContinuousClock.Instant) async -> [RemoteCacheEntry] {
        let tags = sources.filter { $0.endpoint !== cache && $0.endpoint.storage.readers == cache.storage.readers }
        var entries: [RemoteCacheEntry] = []
        for (cache, partition) in use.seeds.map({ (cache, $0) }) + tags.map({ ($0.endpoint, $0.partition) }) {
            entries += await MountImport(cache: cache, partition: partition, since: since).entries(
                of: use.request.need.cache, for: [use.step])
        }
        return entries
    }

    private func index(of entry: RemoteCacheEntry?) async -> MountIndex? {
        guard let entry else { return nil }
        return try? await MountIndex.fetch(entry, from: cache)
    }

    private func packs(of entry: RemoteCacheEntry?, _ index: MountIndex?) -> [(ContentPack, RemoteCacheBlob)] {
        zip(index?.packs ?? [], entry?.blobs.dropFirst() ?? []).filter { !host.isDamaged($1) }
    }

    /// Nil for a mount that is not to be exported.
    @concurrent private func snapshot(
        _ use: MountUse, _ summary: MountSummary, earlier: MountSummary?, _ packs: [(ContentPack, RemoteCacheBlob)]
    ) async throws -> (summary: MountSummary, blobs: [RemoteCacheBlob], added: [RemoteCacheBlob])? {
        var summary = summary
        let sent = try await caches.send(use.request)
        defer { withExtendedLifetime(sent) {} }
        let history = caches.history(of: use.request)
        let runs = CacheMountHistory(encoded: history)?.steps.filter { $0.name == use.step } ?? []
        summary.measure(sent.listing.usage, runs, earlier: earlier, now: host.now())
        // After a restore the entry must record what that saved, however little.
        guard sent.mayBeExported(to: audience),
            summary.paysOff || use.wasRestored || use.wasEmptied || use.isOfChain
        else {
            return nil
        }
        var kept = zip(packs, ContentPack.areMostlyUsed(packs.map(\.0), by: sent.listing)).filter(\.1).map(\.0)
        if kept.count >= Self.packsMax { kept = [kept[0]] }
        let (pack, request) = ContentPack.rest(of: sent.listing, beside: kept.map(\.0))
        await host.store.evictor?.makeSpace(for: pack.byteCount)
        let new = pack.isEmpty ? [] : [(pack, try compress(sent.contents(request).next))]
        var bytes: [UInt8]? = MountIndex(
            header: sent.header.encoded, history: history, listing: sent.listing.encoded, packs: (kept + new).map(\.0)
        ).encoded
        let index = try compress { bytes.take() }
        return (summary, [index] + (kept + new).map(\.1), [index] + new.map(\.1))
    }

    /// Compresses the pieces into a blob of the store.
    private func compress(_ next: () throws -> [UInt8]?) throws -> RemoteCacheBlob {
        let writer = try host.store.blobs.begin()
        let chunks = unsafe ChunkStream(cores: CompressionSetting.standard.threads) { try unsafe writer.append($0) }
        while let piece = try next() {
            try Task.checkCancellation()
            try unsafe piece.withUnsafeBytes { try unsafe chunks.append($0) }
        }
        let stream = try chunks.finish()
        try host.store.pins.leaseBlobs([stream.blob])
        return RemoteCacheBlob(stream.content, digest: stream.blob, size: try writer.finish(expecting: stream.blob))
    }
}
