// Defines which writes a snapshot of a cache mount stands for, and which ones a step needs
// (MeshInternals.md#snapshots).
package import Digests

/// A write identifies what one step left in a cache mount.
package struct CacheMountWrite: Hashable, Sendable {
    /// Random for each run of a step; for a published stage, its image ID.
    package let id: BlobDigest
    /// Unix milliseconds. Set when the writer recorded no write.
    package var untrackedAt: Int64?

    package init(id: BlobDigest, untrackedAt: Int64? = nil) {
        self.id = id
        self.untrackedAt = untrackedAt
    }
}

/// The summary is what a build learns about a snapshot.
package struct SnapshotSummary: Hashable, Sendable {
    /// The names of the write that made the snapshot.
    package var writes: [BlobDigest]
    /// The names of the writes that its step needed. Those that they needed in turn are left out: one of them may be an
    /// older version of the step itself.
    package var needed: [BlobDigest]
    /// `--no-cache` in a Docker build begins the next one.
    package var generation: Int64
    /// Unix milliseconds until which steps of a release that recorded no writes may have written its files.
    package var untrackedUntil: Int64?
    /// Milliseconds that sending it to another node is expected to take.
    package var moveTime: Int64 = 0

    package static let writesMax = 4_096

    package init(writes: [BlobDigest], needed: [BlobDigest] = [], generation: Int64 = 0) {
        self.writes = writes
        self.needed = needed
        self.generation = generation
    }

    private func isNamed(by write: CacheMountWrite) -> Bool {
        if let time = write.untrackedAt, let until = untrackedUntil, time <= until { return true }
        return writes.contains(write.id)
    }

    /// Whether one of the writes made the snapshot, and its step ran on the others.
    package func covers(_ wanted: [CacheMountWrite]) -> Bool {
        wanted.contains(where: isNamed) && wanted.allSatisfy { isNamed(by: $0) || needed.contains($0.id) }
    }
}

/// A need is the part of a step's request that says which writes one cache mount must contain, and where to fetch them.
package struct CacheMountNeed: Hashable, Sendable {
    /// `MountedCache.id`.
    package let cache: BlobDigest
    package var writes: [CacheMountWrite]
    /// Snapshots of earlier generations are not used.
    package var generation: Int64
    /// Names of the nodes to fetch a snapshot from.
    package var holders: [String] = []
    /// Without `writes`: milliseconds that a snapshot of one of the `holders` is expected to save the step.
    package var saving: Int64 = 0
    /// The target's, also for a step that runs on the build platform.
    package var platform = ""
    /// The step runs only because its snapshot is missing.
    package var isRerun = false

    /// Caches of a step, and writes of a need.
    package static let countMax = 1_024
    package static let holdersMax = 4

    package init(cache: BlobDigest, writes: [CacheMountWrite] = [], generation: Int64 = 0) {
        self.cache = cache
        self.writes = writes
        self.generation = generation
    }
}

/// A step did not run because its node has no snapshot with what it needs, and could fetch none.
package struct CacheMountUnavailable: Error, CustomStringConvertible {
    package static let unconfirmed = Self("an earlier step may have skipped a change to a file of its cache mount")

    package let description: String

    package init(_ description: String) { self.description = description }
}
