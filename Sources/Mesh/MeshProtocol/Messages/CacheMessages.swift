// The parts of `StepQuery` and `RememberedSteps` that ask which cache mounts are warm on a node.
import Digests
package import RPC
package import Stages

extension CacheUse: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, cache)
        fields.digest(2, step)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(cache: try fields.blobDigest(1, "cache"), step: try fields.blobDigest(2, "step"))
    }
}

extension FieldWriter {
    /// Sorted, so that equal answers have equal bytes.
    mutating func warmCaches(_ tag: Int, _ caches: [CacheUse: CacheWarmth]) {
        let sorted = caches.sorted { ($0.key.cache.hex, $0.key.step.hex) < ($1.key.cache.hex, $1.key.step.hex) }
        messages(tag, sorted.map { WarmCache($0.key, $0.value) })
    }
}

extension FieldReader {
    mutating func warmCaches(_ tag: Int, _ name: String) throws(MessageError) -> [CacheUse: CacheWarmth] {
        var caches: [CacheUse: CacheWarmth] = [:]
        for cache in try messages(tag, name, as: WarmCache.self, max: CacheUse.countMax) {
            guard caches.updateValue(cache.warmth, forKey: cache.use) == nil else {
                throw MessageError(name, .repeated)
            }
        }
        return caches
    }
}

private struct WarmCache: Message {
    let use: CacheUse
    let warmth: CacheWarmth

    init(_ use: CacheUse, _ warmth: CacheWarmth) { (self.use, self.warmth) = (use, warmth) }

    func write(to fields: inout FieldWriter) {
        fields.message(1, use)
        fields.count(2, present: warmth.idle)
        fields.count(3, present: warmth.coldRun)
        fields.count(4, present: warmth.warmRun)
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        use = try fields.message(1, "use")
        warmth = CacheWarmth(
            idle: try fields.optionalCount(2, "idle"), coldRun: try fields.optionalCount(3, "coldRun"),
            warmRun: try fields.optionalCount(4, "warmRun"))
    }
}
