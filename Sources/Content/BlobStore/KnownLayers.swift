// Caches in memory what this process has found out about layers.
import Digests
import Synchronization
import SystemPackage

/// A chain of stages asks for the same layers again with every stage. The cache is bounded, and an entry does not prove
/// that its layer is still in the store.
final class KnownLayers: Sendable {
    struct Layer: Sendable {
        let path: FilePath
        /// An opaque layer hides all layers below it.
        let isOpaque: Bool
        /// It has directories whose owners and modes only the layers below know.
        let hasImplied: Bool
    }

    /// Half of it holds the longest chain that an image may have.
    static let layersMax = 2_048

    private let layers = Mutex(BoundedCache<BlobDigest, Layer>(capacity: layersMax))
    /// Blobs that were seen to unpack to a layer.
    private let blobs = Mutex(BoundedCache<BlobDigest, Set<BlobDigest>>(capacity: layersMax))

    subscript(diffID: BlobDigest) -> Layer? {
        get { layers.withLock { $0[diffID] } }
        set { layers.withLock { $0[diffID] = newValue } }
    }

    func isKnown(_ blob: BlobDigest, of diffID: BlobDigest) -> Bool {
        blobs.withLock { $0[diffID]?.contains(blob) ?? false }
    }

    func note(_ blob: BlobDigest, of diffID: BlobDigest) {
        blobs.withLock { $0[diffID] = ($0[diffID] ?? []).union([blob]) }
    }
}
