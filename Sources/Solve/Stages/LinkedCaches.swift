// What a target and the targets that link to it tell each other about cache mounts.
package import Digests
import Synchronization

package struct LinkedCaches: Sendable {
    /// `CacheJob.build`.
    package let build: BlobDigest
    /// Those that its steps, or those of its own links, wrote to. The image's key is a write in each of them.
    package let written: [MountedCache]
    /// By cache, the generation that its steps used.
    package let generations: [BlobDigest: Int64]
    /// The caches that it or its links have emptied.
    package let emptied: Set<BlobDigest>

    package init(build: BlobDigest, written: [MountedCache], generations: [BlobDigest: Int64], emptied: Set<BlobDigest>)
    {
        self.build = build
        self.written = written
        self.generations = generations
        self.emptied = emptied
    }
}

/// The caches in which a linking build has missed the writes of an image. Only that image's build can run them again.
package final class LostWrites: Sendable {
    /// Thrown by a delivery, it makes the build run its writers of these caches again.
    package struct Request: Error {
        package let caches: Set<BlobDigest>
    }

    private let caches = Mutex<Set<BlobDigest>>([])

    package func add(_ lost: Set<BlobDigest>) { caches.withLock { $0.formUnion(lost) } }

    /// Throws a `Request` for what was added to any of the images since the last call.
    package static func check(_ images: [FinishedImage]) throws {
        var lost: Set<BlobDigest> = []
        for image in images {
            image.lostWrites.caches.withLock { caches in
                lost.formUnion(caches)
                caches = []
            }
        }
        guard lost.isEmpty else { throw Request(caches: lost) }
    }
}
