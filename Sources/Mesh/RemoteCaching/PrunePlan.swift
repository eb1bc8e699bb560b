// Decides which entries of a remote cache are deleted: the least recently used first.

package import Digests
package import Images

package struct CacheLimits: Sendable {
    /// Unix seconds.
    let usedSince: Int64
    let bytes: Int64

    package init(usedSince: Int64?, bytes: Int64?) { (self.usedSince, self.bytes) = (usedSince ?? .min, bytes ?? .max) }
}

package struct PrunePlan: Sendable {
    package struct Entry: Sendable {
        package let manifest: BlobDigest
        let usedAt: Int64
        let blobs: [Descriptor]

        /// Nil for a document that weft did not write. A damaged entry, or one of a later format, is pruned like any other.
        package init?(_ digest: BlobDigest, _ document: ManifestDocument?) {
            guard case .image(let image) = document,
                [CacheEntry.Annotation.text, CacheEntry.Annotation.used].contains(
                    where: image.annotations.keys.contains)
            else { return nil }
            (manifest, usedAt, blobs) = (digest, CacheEntry.usedAt(image), [image.config] + image.layers)
        }
    }

    /// Digests of manifests.
    package private(set) var kept: [BlobDigest] = []
    package private(set) var deleted: [BlobDigest] = []
    /// A blob that entries share counts once, and as kept if one of them is.
    package private(set) var keptBytes: Int64 = 0
    package private(set) var deletedBytes: Int64 = 0

    package init(_ entries: [Entry], _ limits: CacheLimits) {
        var counted: Set<BlobDigest> = []
        for entry in entries.sorted(by: {
            ($1.usedAt, $0.blobs.count, $0.manifest) < ($0.usedAt, $1.blobs.count, $1.manifest)
        }) {
            let bytes = entry.blobs.filter { counted.insert($0.digest).inserted }.reduce(0) { $0 + $1.size }
            if deleted.isEmpty, entry.usedAt >= limits.usedSince, bytes <= limits.bytes - keptBytes {
                kept.append(entry.manifest)
                keptBytes += bytes
            } else {
                deleted.append(entry.manifest)
                deletedBytes += min(bytes, .max - deletedBytes)
            }
        }
    }
}
