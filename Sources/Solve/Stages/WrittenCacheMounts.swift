// Defines the label in which an unstaged image names the cache mounts that its steps wrote to.
package import Digests

/// The label is needed because the steps of an image that is a cache hit are not known. Its value begins with the
/// stage's digest, since an image inherits the labels of its base. Each word is the start of a hash.
package enum WrittenCacheMounts {
    package static let label = "weft.cache-mounts"
    private static let digits = 16

    /// Nil for none.
    package static func text(of caches: [BlobDigest], by stage: StageDigest) -> String? {
        caches.isEmpty ? nil : ([stage.hex] + caches.map(\.hex)).map { $0.prefix(digits) }.joined(separator: " ")
    }

    package static func contains(_ cache: BlobDigest, in labels: [String: String], of stage: StageDigest) -> Bool {
        let words = labels[label, default: ""].split(separator: " ")
        return words.first == stage.hex.prefix(digits) && words.dropFirst().contains(cache.hex.prefix(digits))
    }
}
