// Tracks a host's copies of one cache mount, and chooses the copy for a step (MeshInternals.md#writes-and-copies).
package import Digests

/// This is the pure bookkeeping of one cache on one host. It offers a step only copies that cover the writes that the
/// step needs, and that are of its generation or a later one. Times are Unix milliseconds.
package struct CacheMountCopies: Hashable, Sendable {
    /// A place identifies the directory of one copy.
    package struct Place: Hashable, Sendable {
        /// The same for all copies, except that a cache with `from=` has one for each content of that source.
        package let directory: BlobDigest
        package let number: Int

        package init(directory: BlobDigest, number: Int) {
            self.directory = directory
            self.number = number
        }
    }

    /// The origin is the state in which a copy arrived on this host.
    package struct Origin: Hashable, Sendable {
        package let head: BlobDigest
        /// The digest of its listing.
        package let files: BlobDigest

        package init(head: BlobDigest, files: BlobDigest) {
            self.head = head
            self.files = files
        }
    }

    package struct Entry: Hashable, Sendable {
        package let place: Place
        package var copy: CacheMountCopy
        /// The last write. A copy moves only while no step uses it, so whichever copy has this write has all of this one.
        package var head: BlobDigest
        /// 0 for a spare.
        package var usedAt: Int64
        /// By `CacheMountUse.step`, when that step last wrote to it.
        package var steps: [BlobDigest: Int64] = [:]
        package var origin: Origin?
        /// When `copy.moveTime` is measured again.
        package var measureAt: Int64 = 0
        /// Its files are being replaced. Whoever gets its lock in this state finds the remains of a failure.
        package var isUpdating = false
        package var log = CopyLog()

        package init(place: Place, copy: CacheMountCopy, head: BlobDigest, usedAt: Int64) {
            self.place = place
            self.copy = copy
            self.head = head
            self.usedAt = usedAt
            self.copy.add([head])
        }

        /// Makes `id` stand for all of `writes`, as they are in `source`.
        fileprivate mutating func add(_ id: BlobDigest, standingFor writes: [BlobDigest], of source: Entry) {
            copy.add(id, standingFor: writes, of: source.copy)
            log.ends[id] = writes.map { source.log.ends[$0] ?? source.log.checkpoint }.max()
        }

        /// Called before the first checkpoint of a copy without a log. Its last step may have overwritten
        /// the files of any other.
        package mutating func distrustEarlierWrites() {
            for write in copy.writes { log.ends[write] = log.checkpoint + 1 }
            for write in copy.writes.prefix(while: { $0 != head }) { copy.noteOverwritten(write, by: nil) }
        }
    }

    private static let keptCount = 8
    private static let countMax = 48
    /// A running build may still come back to a copy that was used more recently.
    private static let idleTimeMin: Int64 = 600_000
    private static let stepsMax = 256
    /// From the start of a step to the publication of its stage.
    private static let publishTimeMax: Int64 = 3_600_000

    /// The newest that this host has heard of.
    package var generation: Int64 = 0
    package var entries: [Entry] = []

    package init() {}

    package subscript(place: Place) -> Entry? {
        get { entries.first { $0.place == place } }
        set {
            entries.removeAll { $0.place == place }
            if let newValue { entries.append(newValue) }
        }
    }

    /// The copies that a step may use, the best first.
    ///
    /// - Parameter step: nil for a request that states no needs, such as that of a shell.
    package func candidates(for need: CacheMountNeed, in directory: BlobDigest, step: BlobDigest?) -> [Entry] {
        let own = entries.filter { $0.place.directory == directory && $0.copy.generation >= need.generation }
        func fitness(_ entry: Entry) -> (Int, Int, Int64) {
            let reservation = entry.log.isReserved(against: need) ? 0 : entry.log.reservation == nil ? 1 : 2
            return (entry.copy.isComplete ? 1 : 0, reservation, entry.usedAt)
        }
        guard need.writes.isEmpty else {
            return own.filter { $0.copy.covers(need.writes) && ($0.copy.isComplete || need.fallback != .none) }
                .filter { need.onOverwrite == .ignore || !$0.copy.hasOverwritten(need.writes, for: need.job) }
                .sorted { fitness($0) > fitness($1) }
        }
        func rank(_ entry: Entry) -> (Int, Int64, Int, Int) {
            let isBound = need.job != .unknown && entry.log.images.contains(need.job.image)
            return (
                isBound ? 1 : 0, step.flatMap { entry.steps[$0] } ?? 0, entry.usedAt > 0 ? 1 : 0, -entry.place.number
            )
        }
        // A stand-in is kept from unrelated steps, whose files its steps would take for those of the lost writes.
        return own.filter { $0.copy.isComplete && $0.copy.generation >= generation }
            .filter { !$0.log.isReserved(against: need) }.sorted { rank($0) > rank($1) }
    }

    /// Whether a copy had what the step needs, until another job changed it.
    package func hasOverwritten(_ need: CacheMountNeed) -> Bool {
        entries.contains { $0.copy.generation >= need.generation && $0.copy.hasOverwritten(need.writes, for: need.job) }
    }

    /// The image's next steps will meet in another copy.
    package mutating func unbind(_ job: CacheMountJob) {
        for index in entries.indices {
            entries[index].log.images.removeAll { $0 == job.image }
            if entries[index].log.reservation?.job.owner == job.owner { entries[index].log.reservation = nil }
        }
    }

    package mutating func endReservations(before now: Int64) {
        for index in entries.indices where entries[index].log.reservation?.until ?? now < now {
            entries[index].log.reservation = nil
        }
    }

    /// Records a new directory. It is a stand-in if the step needs any writes.
    package mutating func addEmpty(for need: CacheMountNeed, at place: Place, head: BlobDigest) {
        let copy = CacheMountCopy(missing: need.writes.map(\.id), generation: max(generation, need.generation))
        self[place] = Entry(place: place, copy: copy, head: head, usedAt: 0)
        self[place]?.log.checkpoint = 1
    }

    /// Called before the step runs: nobody learns of `write` unless it succeeds.
    ///
    /// - Parameters:
    ///   - write: nil for a read-only mount.
    ///   - step: as for `candidates`.
    package mutating func noteUse(
        of place: Place, need: CacheMountNeed, write: BlobDigest?, step: BlobDigest?, now: Int64
    ) {
        guard var entry = self[place] else { return }
        generation = max(generation, need.generation)
        entry.usedAt = max(now, 1)
        entry.copy.add(need.writes.map(\.id))
        for id in need.writes.map(\.id) where entry.log.ends[id] == nil && !entry.copy.missing.contains(id) {
            entry.log.ends[id] = entry.log.checkpoint
        }
        if let write {
            entry.copy.noteWriter(with: need)
            // A step that is repeated keeps its ID.
            entry.add(write, standingFor: [], of: entry)
            entry.head = write
            if let step { entry.steps[step] = now } else { entry.copy.untrackedUntil = now + Self.publishTimeMax }
        }
        if entry.steps.count > Self.stepsMax,
            let oldest = entry.steps.min(by: { ($0.value, $0.key) < ($1.value, $1.key) })
        {
            entry.steps[oldest.key] = nil
        }
        self[place] = entry
    }

    /// Takes what the query tells, and answers it.
    package mutating func answer(_ query: CacheMountQuery.Item) -> CacheMountReport.Item {
        generation = max(generation, query.generation)
        for index in entries.indices {
            if query.endsReservations, entries[index].log.reservation?.job.build == query.job.build {
                entries[index].log.reservation = nil
            }
            if let alias = query.alias, query.writes.allSatisfy(entries[index].copy.writes.contains) {
                var source = entries[index]
                // Independent writers of one image may overwrite each other's files in a clean build too.
                if query.writes.count > 1 { source.copy.acceptOverwrites(by: query.job) }
                entries[index].add(alias, standingFor: query.writes, of: source)
            }
        }
        let asked = Set(query.writes)
        let copies = entries.compactMap { entry -> CacheMountCopy? in
            var copy = entry.copy
            copy.keepWrites(where: asked.contains)
            let isRelevant = !copy.writes.isEmpty || copy.missing.contains(where: asked.contains)
            return copy.generation >= 0 && (isRelevant || copy.untrackedUntil != nil) ? copy : nil
        }
        return CacheMountReport.Item(cache: query.cache, generation: generation, copies: copies)
    }

    /// Whether a step without needs would find a copy.
    package var isWarm: Bool { entries.contains { $0.copy.generation >= generation } }

    /// The copies to delete if no step uses them.
    package func surplus(now: Int64) -> [Place] {
        entries.sorted { $0.usedAt > $1.usedAt }.enumerated().filter { position, entry in
            let isUnwanted = position >= Self.keptCount || entry.copy.generation < generation
            return position >= Self.countMax || isUnwanted && now - entry.usedAt >= Self.idleTimeMin
        }
        .map(\.element.place)
    }

    /// Records that the copy at `place` now has the files of `source`.
    ///
    /// - Parameter replaced: what was there, if `source` has all of its files: its aliases stay valid.
    package mutating func noteArrival(
        of source: Entry, at place: Place, files: BlobDigest, replaced: Entry?, usedAt: Int64
    ) {
        var entry = Entry(place: place, copy: source.copy, head: source.head, usedAt: usedAt)
        entry.log = source.log
        entry.log.users = []
        if let replaced {
            // `source` descends from the state that the replaced copy had, or arrived in.
            let common = [replaced.head, replaced.origin?.head].compactMap(\.self).filter(source.copy.writes.contains)
            let known = Set(source.copy.writes)
            for id in replaced.copy.writes where !known.contains(id) {
                entry.add(id, standingFor: Array(common.prefix(1)), of: source)
                if let job = replaced.copy.overwritten[id] { entry.copy.noteOverwritten(id, by: job) }
            }
            entry.copy.add(source.copy.writes)
        }
        entry.steps = source.steps
        entry.origin = Origin(head: source.head, files: files)
        generation = max(generation, source.copy.generation)
        self[place] = entry
    }
}
