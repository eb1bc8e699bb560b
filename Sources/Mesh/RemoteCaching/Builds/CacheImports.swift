// The caches of a build's `--cache-from`: looks steps up in them, and fetches a layer when it is read.
package import Digests
import Fetching
package import Images
package import Reports
package import Stages
import Synchronization
import Tasks

/// A cache that a flag names.
package struct NamedCache: Sendable {
    let endpoint: CacheEndpoint
    let buildClass: String
    /// `mode=max`.
    package var hasAllSteps = false
    package var hasMounts = false

    package init(_ endpoint: CacheEndpoint, buildClass: String) {
        (self.endpoint, self.buildClass) = (endpoint, buildClass)
    }
}

package final class CacheImports: StepSource, CachedLayers {
    struct Location: Sendable {
        let cache: CacheEndpoint
        let blob: CacheBlob
        /// As `CacheTrust.vouches`.
        let isTrusted: Bool
    }

    private struct Question: Hashable {
        let source: Int
        let key: StageDigest
    }

    private struct State {
        var answers: [Question: CacheEntry?] = [:]
        var candidates: [StageDigest: Set<StepCandidate>] = [:]
        /// By diff ID, without those that have failed.
        var locations: [BlobDigest: [Location]] = [:]
        /// Each failed layer costs the build one of its few retries, so after the first, lookups fetch what they find.
        var hasFailed = false
    }

    let sources: [NamedCache]
    private let isImported: Bool
    private let state = Mutex(State())

    /// - Parameter isImported: false for caches that the build only writes. Their records are never cache hits, and only
    ///   tell a refresh which results it has to outdate.
    package init(_ sources: [NamedCache], isImported: Bool = true) {
        self.sources = sources
        self.isImported = isImported
    }

    // MARK: Steps

    /// An entry also names the results that its step was built with, whatever other writers have put under their keys since.
    package func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate] {
        let questions = keys.flatMap { key in sources.indices.map { Question(source: $0, key: key) } }
        _ = try? await mapBounded(questions, atOnce: CacheEndpoint.readsAtOnce) { await self.ask($0) }
        var found = state.withLock { state in keys.flatMap { state.candidates[$0] ?? [] } }
        for index in found.indices where found[index].isAvailable {
            found[index].isAvailable = await isUsable(found[index].record)
        }
        return found
    }

    package func reads(_ cache: NamedCache) -> Bool { index(of: cache) != nil }

    /// What a lookup has found in that cache.
    func entry(_ key: StageDigest, in cache: NamedCache) -> CacheEntry? {
        guard let source = index(of: cache) else { return nil }
        return state.withLock { $0.answers[Question(source: source, key: key)] ?? nil }
    }

    /// One directory may hold several caches, so only those of registries are compared.
    private func index(of cache: NamedCache) -> Int? {
        guard cache.endpoint.storage.repository != nil else { return nil }
        return sources.firstIndex { $0.endpoint.name == cache.endpoint.name && $0.buildClass == cache.buildClass }
    }

    /// A registry does not tell a missing cache from one with other steps.
    package func warnOfEmptySources() {
        for (number, cache) in sources.map(\.endpoint).enumerated() where !cache.hasFailed {
            let answers = state.withLock { $0.answers.filter { $0.key.source == number }.map(\.value) }
            guard !answers.isEmpty, answers.allSatisfy({ $0 == nil }) else { continue }
            cache.host.warn(
                "the cache \(cache.name) has no entry for this build: weft reads only what its own --cache-to wrote")
        }
    }

    private func ask(_ question: Question) async {
        guard !state.withLock({ $0.answers.keys.contains(question) }) else { return }
        let cache = sources[question.source].endpoint
        let entry = await cache.lookUp(question.key, of: sources[question.source].buildClass)
        guard !Task.isCancelled else { return }
        let isTrusted = entry.map(cache.host.trust.vouches) ?? false
        state.withLock { state in
            state.answers[question] = .some(entry)
            for (results, isAvailable) in [(entry?.results ?? [], isImported), (entry?.omitted ?? [], false)] {
                for candidate in results.flatMap({ $0.candidates(isAvailable: isAvailable) }) {
                    state.candidates[candidate.key, default: []].insert(candidate)
                }
            }
            for blob in entry?.blobs ?? []
            where state.locations[blob.diffID]?.contains(where: { $0.cache === cache && $0.blob == blob }) != true {
                state.locations[blob.diffID, default: []].append(
                    Location(cache: cache, blob: blob, isTrusted: isTrusted))
            }
        }
    }

    private func isUsable(_ record: StepRecord) async -> Bool {
        guard let layer = record.layer, state.withLock({ $0.hasFailed }) else { return true }
        return (try? await bring(layer) { _ in }) == true
    }

    // MARK: Layers

    /// Of a blob that may be named without being read.
    func location(of diffID: BlobDigest) -> Location? {
        state.withLock { $0.locations[diffID] }?.first { $0.isTrusted && !$0.cache.host.isDamaged($0.blob) }
    }

    package func knows(_ diffID: BlobDigest) -> Bool { state.withLock { $0.locations[diffID] != nil } }

    package func blob(of diffID: BlobDigest) -> (descriptor: Descriptor, repository: RepositoryName?)? {
        location(of: diffID).map { ($0.blob.descriptor, $0.cache.storage.repository) }
    }

    package func restoreOnNode(_ diffID: BlobDigest) {}

    package func bring(_ layer: LayerName, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool {
        for location in state.withLock({ $0.locations[layer.diffID] ?? [] }) {
            if try await location.cache.fetchLayer(location.blob) { return true }
            state.withLock { state in
                state.hasFailed = true
                state.locations[layer.diffID]?.removeAll { $0.cache === location.cache && $0.blob == location.blob }
            }
        }
        return false
    }
}

extension CachedResult {
    fileprivate func candidates(isAvailable: Bool) -> [StepCandidate] {
        var record = record
        // In an entry of 0.3.0, the tags are all that is known of the record's keys.
        if record.keys.isEmpty { record.keys = keys }
        return keys.map { key in
            var candidate = StepCandidate(record, as: key, at: .remoteCache)
            candidate.isAvailable = isAvailable
            return candidate
        }
    }
}
