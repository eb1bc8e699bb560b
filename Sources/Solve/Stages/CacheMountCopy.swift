// Defines what a copy of a cache mount contains, and what a step needs it to contain
// (MeshInternals.md#writes-and-copies).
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

/// A copy is one directory of a cache on one host, described by the writes that it contains. Its files are never mixed
/// with those of another copy.
package struct CacheMountCopy: Hashable, Sendable {
    /// The least recently needed first.
    package private(set) var writes: [BlobDigest] = []
    /// The writes that were lost when this copy was started empty in their place.
    package private(set) var missing: [BlobDigest] = []
    /// Those of `writes` and `missing` whose files a later step may have changed or removed, each with one of that step's
    /// `CacheMountJob.ids`.
    package private(set) var overwritten: [BlobDigest: BlobDigest] = [:]
    /// `--no-cache` in a Docker build begins the next one. Negative for a copy that was damaged.
    package var generation: Int64
    /// Unix milliseconds until which steps wrote to it without a record.
    package var untrackedUntil: Int64?
    /// Milliseconds that sending it to another node is expected to take.
    package var moveTime: Int64 = 0

    package static let writesMax = 4_096
    /// Marks a copy that must not go to a remote cache. As a write it moves with the copy.
    package static let privateWrite = BlobDigest(of: Array("weft-private-write".utf8))

    /// Marks a copy that a step wrote to which a secret had touched. It moves with the copy, too.
    package static let secretWrite = BlobDigest(of: Array("weft-secret-write".utf8))

    /// In `overwritten`, for more than one job.
    private static let severalJobs = BlobDigest(of: Array("weft-several-jobs".utf8))

    package init(writes: [BlobDigest] = [], missing: [BlobDigest] = [], generation: Int64 = 0) {
        self.writes = writes
        self.missing = missing
        self.generation = generation
    }

    package var isComplete: Bool { missing.isEmpty }
    package var hasSecrets: Bool { writes.contains(Self.secretWrite) }

    package func contains(_ write: CacheMountWrite) -> Bool {
        if let time = write.untrackedAt, let until = untrackedUntil, time <= until { return true }
        return writes.contains(write.id)
    }

    /// Whether it has each of the writes or stands in for it.
    package func covers(_ needed: [CacheMountWrite]) -> Bool {
        needed.allSatisfy { contains($0) || missing.contains($0.id) }
    }

    /// Whether one of the writes is no longer as the job would find it in a clean build. Without a job nobody would run
    /// the writers again, so it gets the copy as it is.
    package func hasOverwritten(_ needed: [CacheMountWrite], for job: CacheMountJob) -> Bool {
        job != .unknown && needed.contains { overwritten[$0.id].map { !job.ids.contains($0) } ?? false }
    }

    /// - Parameter job: nil where that is not known.
    package mutating func noteOverwritten(_ write: BlobDigest, by job: BlobDigest?) {
        overwritten[write] = overwritten[write] ?? job == job ? job ?? Self.severalJobs : Self.severalJobs
    }

    /// Called before a step writes to the copy. No checkpoint shows that a missing file was overwritten: it looks like an added
    /// one. So a step that may be another version of a lost writer counts as overwriting all that it does not need.
    package mutating func noteWriter(with need: CacheMountNeed) {
        guard !isComplete else { return }
        let needed = Set(need.writes.map(\.id))
        // A step that depends on a write of this copy depends on the lost ones too, as that write's step did.
        let followsLostWrites =
            needed.isSuperset(of: missing) || !need.hasPartners && writes.contains(where: needed.contains)
        guard !followsLostWrites else { return }
        for id in writes + missing where !needed.contains(id) { noteOverwritten(id, by: need.job.image) }
    }

    package mutating func acceptOverwrites(by job: CacheMountJob) {
        overwritten = overwritten.filter { !job.ids.contains($0.value) }
    }

    /// Makes `id` a write that is overwritten like `others` of `source` together.
    package mutating func add(_ id: BlobDigest, standingFor others: [BlobDigest], of source: CacheMountCopy) {
        add([id])
        overwritten[id] = nil
        for job in others.compactMap({ source.overwritten[$0] }) { noteOverwritten(id, by: job) }
    }

    /// Writes that it has already become the most recent ones.
    package mutating func add(_ ids: [BlobDigest]) {
        var added: Set<BlobDigest> = []
        // The marks must not age out.
        let new = (ids + writes.filter { $0 == Self.privateWrite || $0 == Self.secretWrite }).filter {
            !missing.contains($0) && added.insert($0).inserted
        }
        let all = writes.filter { !added.contains($0) } + new
        for id in all.dropLast(Self.writesMax) { overwritten[id] = nil }
        writes = all.suffix(Self.writesMax)
    }

    /// Called before a step uses the copy. It can be exported only if it began for an audience, and all its writers had that.
    ///
    /// - Parameter audience: stands for the remote caches that may get the step's files; nil for none.
    package mutating func noteAudience(_ audience: BlobDigest?, isNew: Bool, isWritten: Bool) {
        if let audience, isNew || writes.contains(audience) {
            add([audience])
        } else if isWritten {
            add([Self.privateWrite])
        }
    }

    package func mayBeExported(to audience: BlobDigest) -> Bool {
        writes.contains(audience) && !writes.contains(Self.privateWrite)
    }

    package mutating func keepWrites(where isKept: (BlobDigest) -> Bool) {
        writes.removeAll { !isKept($0) }
        overwritten = overwritten.filter { isKept($0.key) }
    }
}

/// A need is the part of a step's request that says which writes one cache mount must contain, and where to fetch them.
package struct CacheMountNeed: Hashable, Sendable {
    /// The fallback says what the step may get when no copy has all that it needs.
    package enum Fallback: UInt8, Sendable {
        case none
        /// A copy that was started empty in place of lost writes.
        case standIn
        /// The same, or a new one.
        case empty
    }

    /// This says what happens to a request whose writes were overwritten.
    package enum OnOverwrite: UInt8, Sendable {
        /// They count as lost, and `fallback` applies.
        case fallBack
        /// The step does not start: its build runs the writers again.
        case stop
        /// For a handover or an export, which pass that state on.
        case ignore
    }

    /// `MountedCache.id`.
    package let cache: BlobDigest
    package var writes: [CacheMountWrite]
    /// Copies of earlier generations are not used.
    package var generation: Int64
    package var fallback = Fallback.none
    /// Names of the nodes to fetch a copy from.
    package var holders: [String] = []
    /// Milliseconds that a holder waits for its steps to release the copy, and holds back new ones.
    package var patience: Int64 = 0
    /// Other nodes will fetch the copy while this step uses it, so the node first makes one for them.
    package var keepsSpare = false
    package var job = CacheMountJob.unknown
    package var onOverwrite = OnOverwrite.fallBack
    /// Without `writes`: milliseconds that a copy of one of the `holders` is expected to save the step.
    package var saving: Int64 = 0
    /// Some of `writes` are of steps that this one does not depend on: a later step needs them in one copy.
    package var hasPartners = false

    /// Caches of a step, and writes of a need.
    package static let countMax = 1_024
    package static let holdersMax = 4

    package init(cache: BlobDigest, writes: [CacheMountWrite] = [], generation: Int64 = 0) {
        self.cache = cache
        self.writes = writes
        self.generation = generation
    }

    package var mayStartEmpty: Bool { writes.isEmpty || fallback == .empty }
}

/// A step did not run because its node has no copy with what it needs, and could fetch none.
package struct CacheMountUnavailable: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
