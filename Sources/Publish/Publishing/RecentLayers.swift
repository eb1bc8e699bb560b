// Caches which layers were just found in the store, since an image's stages ask for the same ones.
import Digests
import Synchronization

/// The cache keeps only presence, and so briefly that a layer could as well have been removed right after the check.
final class RecentLayers: Sendable {
    static let millisecondsMax: Int64 = 100

    private let found = Mutex<(since: Int64, layers: Set<BlobDigest>)>((0, []))

    /// - Parameters:
    ///   - now: milliseconds; a clock that went back ends what was kept, too.
    ///   - isStored: looks on the disk.
    func containsAll(_ layers: [BlobDigest], now: Int64, isStored: (BlobDigest) -> Bool) -> Bool {
        let unknown = found.withLock { found in
            if !(0..<Self.millisecondsMax).contains(now - found.since) { found = (now, []) }
            return layers.filter { !found.layers.contains($0) }
        }
        guard !unknown.isEmpty else { return true }
        guard unknown.allSatisfy(isStored) else { return false }
        found.withLock { if $0.since <= now { $0.layers.formUnion(unknown) } }
        return true
    }

    func removeAll() { found.withLock { $0.layers = [] } }
}
