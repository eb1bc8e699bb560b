// Restores a cache mount from a remote cache.
import BlobStore
import Digests
import Executor
import Images
import Layers
import Mirroring
import Stages
import Tasks

/// An import restores a mount only if that pays off or the step needs its writes, and downloads only the packs that the
/// host lacks contents of. A failure is a warning and a cache miss.
struct MountImport {
    let cache: RemoteCacheEndpoint
    let partition: String
    var audience: BlobDigest?
    /// As in `RemoteCacheLister.listing`.
    var since: ContinuousClock.Instant?

    /// Returns the entries that were last exported for the steps, and then the latest of any step. Unrelated projects often
    /// share a mount's ID.
    func entries(of mount: BlobDigest, for steps: [BlobDigest], withLatest: Bool = true) async -> [RemoteCacheEntry] {
        let keys = (steps + [nil]).map { MountSummary.key(of: mount, step: $0) }
        let lookup = await cache.lookUp(keys, of: partition, since: since)
        let epoch = keys.last.flatMap(lookup.current)?.mount?.epoch ?? 0
        return keys.dropLast(withLatest ? 0 : 1).compactMap(lookup.current).reduce(into: []) { entries, entry in
            if entry.mount?.epoch ?? -1 >= epoch, !entries.contains(entry) { entries.append(entry) }
        }
    }

    /// As `RemoteCacheMounts.restore`. It blocks its thread.
    func restore(_ request: CacheMountRequest, for step: BlobDigest, into caches: HostCacheMounts) async -> (
        name: String, bytes: Int64
    )? {
        let steps = request.step == nil ? [MountUse.writers(of: step), step, MountUse.writers(of: nil)] : [step]
        for entry in await entries(of: request.need.cache, for: steps, withLatest: !caches.has(request)) {
            guard let mount = entry.mount, !entry.blobs.isEmpty, mount.directory == request.directory,
                mount.paysOff || !request.need.writes.isEmpty
            else { continue }
            do {
                if let bytes = try await restore(entry, request, caches) { return (cache.name, bytes) }
            } catch {
                guard !Task.isCancelled else { break }
                // The next export must not reuse any of the entry's blobs.
                for blob in entry.blobs { cache.host.note(blob, isDamaged: true) }
                cache.host.warn("cannot fetch a cache mount from the cache \(cache.name): \(error)")
            }
        }
        return nil
    }

    /// Nil when the entry is not the snapshot that the step needs, or this host has it.
    private func restore(_ entry: RemoteCacheEntry, _ request: CacheMountRequest, _ caches: HostCacheMounts)
        async throws -> Int64?
    {
        let index = try await MountIndex.fetch(entry, from: cache)
        let store = cache.host.store
        let header = try SnapshotHeader(encoded: index.header)
        guard !caches.hasSnapshot(header, for: request) else { return nil }
        let receiver: CacheMountReceiver
        do {
            receiver = try await CacheMountReceiver(
                request, header: header, listing: index.listing, into: caches, audience: audience)
        } catch is CacheMountUnavailable { return nil }
        try await receiver.requireSpace()
        let packs = zip(index.packs, entry.blobs.dropFirst()).filter { receiver.update.wants(anyOf: $0.0) }
        _ = try await mapBounded(packs.map(\.1), atOnce: 4) { [cache] in try await cache.transfers.download($0) }
        for (pack, blob) in packs {
            try store.layers.reading(blob.descriptor.digest) { try receiver.update.take(pack, from: $0.inflated) }
        }
        try receiver.commit()
        try? caches.add(history: index.history, of: request)
        return packs.reduce(entry.blobs[0].descriptor.size) { $0 + $1.1.descriptor.size }
    }
}
