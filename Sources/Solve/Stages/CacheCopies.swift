// The copies that a host has of one cache, and the rules by which one is chosen (MeshInternals.md#writes-and-copies).
package import Digests

/// Times are Unix milliseconds.
package struct CacheCopies: Hashable, Sendable {
    package struct Place: Hashable, Sendable {
        /// The same for all copies, except that a cache with `from=` has one for each content of that source.
        package let directory: BlobDigest
        package let number: Int

        package init(directory: BlobDigest, number: Int) { (self.directory, self.number) = (directory, number) }
    }

    /// The state in which a copy arrived.
    package struct Origin: Hashable, Sendable {
        package let head: BlobDigest
        /// The digest of its listing.
        package let files: BlobDigest

        package init(head: BlobDigest, files: BlobDigest) { (self.head, self.files) = (head, files) }
    }

    package struct Entry: Hashable, Sendable {
        package let place: Place
        package var copy: CacheCopy
        /// The last write. A copy moves only while no step uses it, so whichever copy has this write has all of this one.
        package var head: BlobDigest
        /// 0 for a spare.
        package var usedAt: Int64
        /// By `CacheUse.step`, when that step last wrote to it.
        package var steps: [BlobDigest: Int64] = [:]
        package var origin: Origin?
        /// When `copy.moveTime` is measured again.
        package var measureAt: Int64 = 0
        /// Its files are being replaced. Whoever gets its lock in this state finds the remains of a failure.
        package var isUpdating = false

        package init(place: Place, copy: CacheCopy, head: BlobDigest, usedAt: Int64) {
            (self.place, self.copy, self.head, self.usedAt) = (place, copy, head, usedAt)
            self.copy.add([head])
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
    /// - Parameter step: nil for a client that states no needs: all of its steps must meet in one copy.
    package func candidates(for need: CacheNeed, in directory: BlobDigest, step: BlobDigest?) -> [Entry] {
        let own = entries.filter { $0.place.directory == directory && $0.copy.generation >= need.generation }
        guard need.writes.isEmpty else {
            return own.filter { $0.copy.covers(need.writes) && ($0.copy.isComplete || need.fallback != .none) }
                .sorted { ($0.copy.isComplete ? 1 : 0, $0.usedAt) > ($1.copy.isComplete ? 1 : 0, $1.usedAt) }
        }
        func rank(_ entry: Entry) -> (Int64, Int, Int) {
            (step.flatMap { entry.steps[$0] } ?? 0, entry.usedAt > 0 ? 1 : 0, -entry.place.number)
        }
        // A stand-in is kept from unrelated steps, whose files its steps would take for those of the lost writes.
        return own.filter { $0.copy.isComplete && $0.copy.generation >= generation }.sorted { rank($0) > rank($1) }
    }

    /// Records a new directory. It is a stand-in if the step needs any writes.
    package mutating func addEmpty(for need: CacheNeed, at place: Place, head: BlobDigest) {
        let copy = CacheCopy(missing: need.writes.map(\.id), generation: max(generation, need.generation))
        self[place] = Entry(place: place, copy: copy, head: head, usedAt: 0)
    }

    /// Called before the step runs: nobody learns of `write` unless it succeeds.
    ///
    /// - Parameters:
    ///   - write: nil for a read-only mount.
    ///   - step: as for `candidates`.
    package mutating func noteUse(of place: Place, need: CacheNeed, write: BlobDigest?, step: BlobDigest?, now: Int64) {
        guard var entry = self[place] else { return }
        generation = max(generation, need.generation)
        entry.usedAt = max(now, 1)
        entry.copy.add(need.writes.map(\.id) + [write].compactMap(\.self))
        if let write {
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
    package mutating func answer(_ query: CacheQuery.Item) -> CacheReport.Item {
        generation = max(generation, query.generation)
        for index in entries.indices {
            if let alias = query.alias, query.writes.allSatisfy(entries[index].copy.writes.contains) {
                entries[index].copy.add([alias])
            }
        }
        let asked = Set(query.writes)
        let copies = entries.compactMap { entry -> CacheCopy? in
            var copy = entry.copy
            copy.keepWrites(where: asked.contains)
            let isRelevant = !copy.writes.isEmpty || copy.missing.contains(where: asked.contains)
            return copy.generation >= 0 && (isRelevant || copy.untrackedUntil != nil) ? copy : nil
        }
        return CacheReport.Item(cache: query.cache, generation: generation, copies: copies)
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
        entry.copy.add((replaced?.copy.writes ?? []) + source.copy.writes)
        (entry.steps, entry.origin) = (source.steps, Origin(head: source.head, files: files))
        generation = max(generation, source.copy.generation)
        self[place] = entry
    }
}
