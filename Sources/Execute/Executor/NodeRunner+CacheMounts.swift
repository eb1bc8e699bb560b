// Records which steps used this host's cache mounts, and tells schedulers how warm each is.
import BlobStore
import Digests
package import Stages

/// A cache that a step may write to.
struct WrittenCache {
    let use: CacheUse
    let directory: BlobDigest
    /// The directory was created for this step.
    let isNew: Bool
}

extension NodeRunner {
    package func warmCaches(_ uses: [CacheUse]) async -> [CacheUse: CacheWarmth] { warmCaches(uses, by: scope) }

    /// Those of `uses` whose cache this host has for the class of `scope`. Blocks its thread.
    package func warmCaches(_ uses: [CacheUse], by scope: StepScope) -> [CacheUse: CacheWarmth] {
        let now = Self.unixMilliseconds
        var found: [CacheUse: CacheWarmth] = [:]
        for (cache, uses) in Dictionary(grouping: uses, by: \.cache) {
            guard let history = store.cacheHistories.read(Self.historyKey(of: cache, scope)) else { continue }
            for use in uses {
                let step = history.steps.last { $0.name == use.step }
                found[use] = CacheWarmth(
                    idle: step.map { max(now - $0.usedAt, 0) }, coldRun: step?.firstRun, warmRun: step?.laterRuns)
            }
        }
        return found
    }

    /// A history that cannot be written costs a cold run at most, so it fails no step.
    ///
    /// - Parameter duration: nil for a command that failed.
    func record(_ caches: [WrittenCache], duration: Duration?) {
        // Later steps of the build may count on what this one left there.
        store.pins.noteUse(caches.map { ItemName(.cache, $0.directory.hex) })
        for cache in caches {
            let key = Self.historyKey(of: cache.use.cache, scope)
            var history = CacheHistory(directory: cache.directory)
            if !cache.isNew, let known = store.cacheHistories.read(key), known.directory == cache.directory {
                history = known
            }
            history.record(
                cache.use.step, at: Self.unixMilliseconds, duration: duration.map { Int64($0 / .milliseconds(1)) })
            try? store.cacheHistories.write(key, history)
        }
    }

    private static func historyKey(of cache: BlobDigest, _ scope: StepScope) -> BlobDigest {
        BlobDigest(of: Array("\(cache.hex) \(scope.buildClass)".utf8))
    }
}
