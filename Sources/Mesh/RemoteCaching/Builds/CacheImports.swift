// The caches of a build's `--cache-from`: looks steps up in them, and fetches a layer when it is read.
package import Digests
import Fetching
package import Images
package import Reports
package import Solver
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

package final class CacheImports: RemoteStepLookup, CachedLayers {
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
        var results: [StageDigest: Set<CachedResult>] = [:]
        /// By diff ID, without those that have failed.
        var locations: [BlobDigest: [Location]] = [:]
        /// Each failed layer costs the build one of its few retries, so after the first, lookups fetch what they find.
        var hasFailed = false
    }

    let sources: [NamedCache]
    private let state = Mutex(State())

    package init(_ sources: [NamedCache]) { self.sources = sources }

    // MARK: Steps

    /// The topmost entry comes first. It names the results that it was built on, whatever other writers have put under
    /// their keys since.
    package func lookUp(_ steps: [StageDigest], beside found: [NodeMemory]) async -> [[StageDigest: RememberedStep]] {
        var sets: [[StageDigest: RememberedStep]] = []
        let wanted = Set(steps)
        for entry in await entries(steps.reversed()) {
            var set: [StageDigest: RememberedStep] = [:]
            for result in entry.results {
                for key in result.keys where wanted.contains(key) {
                    if await isUsable(result) { set[key] = result.step }
                }
            }
            sets.append(set)
        }
        return sets
    }

    func find(_ keys: [StageDigest], where fits: (RememberedStep) -> Bool) async -> (
        key: StageDigest, result: StatedStep
    )? {
        let fitting = await entries(keys).compactMap(\.results.first).filter { fits($0.step) }
        for result in fitting.sorted(by: { $0.step.refreshedAt > $1.step.refreshedAt }) where await isUsable(result) {
            if let key = keys.first(where: result.keys.contains) { return (key, result.stated) }
        }
        return nil
    }

    /// All that lookups have seen under the key.
    func results(of key: StageDigest) -> Set<CachedResult> { state.withLock { $0.results[key] ?? [] } }

    /// What a lookup has found in that cache.
    func entry(_ key: StageDigest, in cache: NamedCache) -> CacheEntry? {
        guard cache.endpoint.storage.repository != nil,
            let source = sources.firstIndex(where: {
                $0.endpoint.name == cache.endpoint.name && $0.buildClass == cache.buildClass
            })
        else { return nil }
        return state.withLock { $0.answers[Question(source: source, key: key)] ?? nil }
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

    private func entries(_ keys: [StageDigest]) async -> [CacheEntry] {
        let questions = keys.flatMap { key in sources.indices.map { Question(source: $0, key: key) } }
        let answers = try? await mapBounded(questions, atOnce: CacheEndpoint.readsAtOnce) { await self.answer($0) }
        return answers?.compactMap(\.self) ?? []
    }

    private func answer(_ question: Question) async -> CacheEntry? {
        if let known = state.withLock({ $0.answers[question] }) { return known }
        let cache = sources[question.source].endpoint
        let entry = await cache.lookUp(question.key, of: sources[question.source].buildClass)
        guard !Task.isCancelled else { return nil }
        let isTrusted = entry.map(cache.host.trust.vouches) ?? false
        state.withLock { state in
            state.answers[question] = .some(entry)
            for result in entry?.results ?? [] {
                for key in result.keys { state.results[key, default: []].insert(result) }
            }
            for blob in entry?.blobs ?? []
            where state.locations[blob.diffID]?.contains(where: { $0.cache === cache && $0.blob == blob }) != true {
                state.locations[blob.diffID, default: []].append(
                    Location(cache: cache, blob: blob, isTrusted: isTrusted))
            }
        }
        return entry
    }

    private func isUsable(_ result: CachedResult) async -> Bool {
        guard let layer = result.step.layer, state.withLock({ $0.hasFailed }) else { return true }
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
