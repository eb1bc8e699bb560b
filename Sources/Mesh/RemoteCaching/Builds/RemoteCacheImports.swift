// Looks steps up in the caches of a build's `--cache-from`, and fetches their layers.
package import Digests
import Fetching
package import Images
package import Reports
package import Stages
import Synchronization
import Tasks

/// This is one partition of a remote cache, with the options that its flag gives.
package struct NamedRemoteCache: Sendable {
    let endpoint: RemoteCacheEndpoint
    let partition: String
    /// The flag has `mode=max`.
    package var hasAllSteps = false
    package var hasMounts = false

    package init(_ endpoint: RemoteCacheEndpoint, partition: String) {
        self.endpoint = endpoint
        self.partition = partition
    }
}

/// The imports are a build's source of steps and layers from remote caches. A layer is fetched only when something
/// reads it. After one fetch has failed, a lookup fetches each layer before it reports a cache hit.
package final class RemoteCacheImports: StepSource, CachedLayers {
    /// A location is a blob of one cache that holds a layer.
    struct Location: Sendable {
        let cache: RemoteCacheEndpoint
        let blob: RemoteCacheBlob
        /// As `RemoteCacheTrust.vouches`.
        let isTrusted: Bool
        var hasFailed = false
    }

    /// This is what the lookups have found in one cache.
    private struct Found {
        var entries: [StageDigest: [RemoteCacheEntry]] = [:]
        var segments: [RemoteCacheSegment] = []
    }

    private struct State {
        /// By the source's number.
        var found: [Int: Found] = [:]
        /// By diff ID.
        var locations: [BlobDigest: [Location]] = [:]
        /// Each failed layer costs the build one of its few retries, so after the first, lookups fetch what they find.
        var hasFailed = false
    }

    let sources: [NamedRemoteCache]
    private let isImported: Bool
    private let state = Mutex(State())

    /// - Parameter isImported: false for caches that the build only writes. Their records are never cache hits, and only
    ///   tell a refresh which results it has to outdate.
    package init(_ sources: [NamedRemoteCache], isImported: Bool = true) {
        self.sources = sources
        self.isImported = isImported
    }

    package var isEmpty: Bool { sources.isEmpty }

    // MARK: Steps

    package func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let answers = try? await mapBounded(Array(sources.indices), atOnce: RemoteCacheLog.readsAtOnce) {
            await self.ask($0, for: keys)
        }
        var found: [StepCandidate] = []
        for (source, answer) in zip(sources, answers ?? []) {
            for key in keys { found += candidates(for: key, among: answer, in: source) }
        }
        found.removeAll { scope.wouldLeak($0.record) }
        for index in found.indices where found[index].isAvailable {
            found[index].isAvailable = await isUsable(found[index].record)
        }
        return found
    }

    package func reads(_ cache: NamedRemoteCache) -> Bool {
        sources.contains { $0.endpoint === cache.endpoint && $0.partition == cache.partition }
    }

    func hasFound(_ key: StageDigest) -> Bool {
        state.withLock { state in state.found.values.contains { $0.segments.contains { !$0[key].isEmpty } } }
    }

    /// A registry does not tell a missing cache from one with other steps.
    package func warnOfEmptySources() {
        for (number, cache) in sources.map(\.endpoint).enumerated() where !cache.hasFailed {
            let entries = state.withLock { $0.found[number]?.entries } ?? [:]
            guard !entries.isEmpty, entries.values.allSatisfy(\.isEmpty) else { continue }
            cache.host.warn(
                "the cache \(cache.name) has no entry for this build: weft reads only what its own --cache-to wrote")
        }
    }

    /// Looks up the keys that are new, and returns all that was found in the source so far.
    private func ask(_ number: Int, for keys: [StageDigest]) async -> Found {
        let source = sources[number]
        let open = state.withLock { state in keys.filter { state.found[number]?.entries[$0] == nil } }
        let lookup = await source.endpoint.lookUp(open, of: source.partition, since: nil)
        return state.withLock { state in
            var found = state.found.removeValue(forKey: number) ?? Found()
            if !Task.isCancelled { for key in open { found.entries[key] = lookup[key] } }
            found.segments += lookup.segments.filter { new in !found.segments.contains { $0 === new } }
            state.found[number] = found
            return found
        }
    }

    /// The candidates are the key's latest entries, and older ones that the entries of other keys were built with.
    private func candidates(for key: StageDigest, among found: Found, in source: NamedRemoteCache) -> [StepCandidate] {
        let latest = found.entries[key] ?? []
        var entries = latest
        for segment in found.segments where !segment[key].allSatisfy(entries.contains) {
            entries += source.endpoint.trusted(key, in: segment, of: source.partition).filter { !latest.contains($0) }
        }
        let current = RemoteCacheLookup(entries: [key: latest]).current(key)
        return entries.compactMap { entry in
            guard let record = entry.record else { return nil }
            note(blobsOf: entry, in: source)
            var candidate = StepCandidate(record, as: key, at: .remoteCache)
            candidate.isAvailable = isImported && !entry.isOmitted
            candidate.isSuperseded = entry != current
            return candidate
        }
    }

    private func note(blobsOf entry: RemoteCacheEntry, in source: NamedRemoteCache) {
        let cache = source.endpoint
        for blob in entry.blobs {
            let isTrusted = cache.host.trust.vouches(for: entry, of: source.partition)
            state.withLock { state in
                let known = state.locations[blob.diffID] ?? []
                guard !known.contains(where: { $0.cache === cache && $0.blob == blob }) else { return }
                state.locations[blob.diffID] = known + [Location(cache: cache, blob: blob, isTrusted: isTrusted)]
            }
        }
    }

    private func isUsable(_ record: StepRecord) async -> Bool {
        guard let layer = record.layer, state.withLock({ $0.hasFailed }) else { return true }
        return (try? await bring(layer) { _ in }) == true
    }

    // MARK: Layers

    /// Returns a trusted location, whose blob may be referenced without being read.
    func location(of diffID: BlobDigest) -> Location? {
        state.withLock { $0.locations[diffID] }?.first {
            $0.isTrusted && !$0.hasFailed && !$0.cache.host.isDamaged($0.blob)
        }
    }

    package func knows(_ diffID: BlobDigest) -> Bool { state.withLock { $0.locations[diffID] != nil } }

    package func blob(of diffID: BlobDigest) -> (descriptor: Descriptor, repository: RepositoryName?)? {
        location(of: diffID).map { ($0.blob.descriptor, $0.cache.storage.repository) }
    }

    package func restoreOnNode(_ diffID: BlobDigest) {}

    package func bring(_ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool {
        for (index, location) in state.withLock({ $0.locations[layer.diffID] ?? [] }).enumerated()
        where !location.hasFailed {
            if try await location.cache.transfers.fetchLayer(location.blob) { return true }
            state.withLock { state in
                state.hasFailed = true
                state.locations[layer.diffID]?[index].hasFailed = true
            }
        }
        return false
    }
}
