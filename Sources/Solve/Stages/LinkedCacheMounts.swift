// Defines what a target and the targets that link to it tell each other about cache mounts.
package import Digests

/// A finished image passes this to the builds that link to it, so that their steps find its writes to cache mounts.
package struct LinkedCacheMounts: Sendable {
    /// The caches that its steps, or those of its own links, wrote to. The image's key is a write in each of them.
    package let written: [MountedCache]
    /// By cache, the generation that its steps used.
    package let generations: [BlobDigest: Int64]
    /// The caches that it or its links have emptied.
    package let emptied: Set<BlobDigest>

    package init(written: [MountedCache], generations: [BlobDigest: Int64], emptied: Set<BlobDigest>) {
        self.written = written
        self.generations = generations
        self.emptied = emptied
    }
}

/// The delivery of images throws this error to make their build run its writers of these caches again.
package struct LostWrites: Error {
    package let caches: Set<BlobDigest>

    package init(in caches: Set<BlobDigest>) { self.caches = caches }
}
