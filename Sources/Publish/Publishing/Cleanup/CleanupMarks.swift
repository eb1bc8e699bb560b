// A cleanup's side of the protocol with builds: it announces itself, marks stages and reads pins.
import Registry
import Synchronization

/// These are the tags that one cleanup writes to keep builds off the stages that it deletes. Call `begin` before
/// anything is read, `mark` and `spare` once before the first deletion, `checkDeadline` before each deletion, and `end`
/// when no deletion is in flight (Publishing.md#builds-during-a-cleanup).
package final class CleanupMarks: Sendable {
    package let id: CleanupID
    private let store: any CleanupTagStore
    private let now: @Sendable () -> Int64
    private let clock: any Clock<Duration>
    /// Including those whose write failed, and may have happened.
    private let written = Mutex<[CleanupTag]>([])

    package init(
        _ id: CleanupID, in store: any CleanupTagStore, now: @escaping @Sendable () -> Int64,
        clock: any Clock<Duration> = ContinuousClock()
    ) {
        self.id = id
        self.store = store
        self.now = now
        self.clock = clock
    }

    /// Once it returns, each build that ends pins its stages.
    package func begin() async throws {
        try await put(.run, stages: [])
        _ = try await listingWithOwnTags()
    }

    /// Marks `stages`. Returns the pinned stages: the caller must keep those, and every stage that is not marked.
    package func mark(_ stages: Set<String>) async throws -> Set<String> {
        for (number, part) in CleanupTag.parts(of: stages).enumerated() { try await put(.mark(number), stages: part) }
        let names = try await listingWithOwnTags()
        var pinned: Set<String> = []
        for tag in names.compactMap(CleanupTag.init) where tag.run == id {
            guard case .pin = tag.kind else { continue }
            pinned.formUnion(try await readPin(tag))
        }
        return pinned
    }

    /// Lets builds use marked stages that the caller keeps after all.
    package func spare(_ stages: Set<String>) async throws {
        for (number, part) in CleanupTag.parts(of: stages).enumerated() { try await put(.spare(number), stages: part) }
    }

    /// Builds ignore the marks of a run that has expired.
    package func checkDeadline() throws {
        guard now() - id.start > CleanupID.deletionTimeMax else { return }
        throw PublishingError(
            "the cleanup began more than \(CleanupID.deletionTimeMax / 3_600_000) hours ago, which is its limit: run "
                + "it again to delete the rest")
    }

    /// Deletes the tags of this run, and those of runs that have ended, have expired or are dead.
    ///
    /// - Parameter isDead: whether a run's process is known to have exited.
    /// - Returns: the runs that have no tag left.
    @discardableResult
    package func end(isDead: (CleanupID) -> Bool, delete: (String) async throws -> Void) async throws -> [CleanupID] {
        let own = written.withLock { $0 }
        do {
            // The run tag is the first that was written. Until it is gone, builds add pins.
            for tag in own.reversed() { try await delete(tag.description) }
        } catch {
            // Otherwise builds would avoid the marked stages of a registry that does not allow deleting.
            try await put(.done, stages: [])
            throw error
        }
        let runs = Dictionary(grouping: try await store.listing().names.compactMap(CleanupTag.init), by: \.run)
        var removed = [id]
        for (run, tags) in runs.sorted(by: { $0.key < $1.key }) {
            guard try await isOver(run, tags, isDead) else { continue }
            // A run's `done` voids its other tags, so it goes last.
            for tag in tags.filter({ $0.kind != .done }) + tags.filter({ $0.kind == .done }) {
                try await delete(tag.description)
            }
            removed.append(run)
        }
        return removed
    }

    private func isOver(_ run: CleanupID, _ tags: [CleanupTag], _ isDead: (CleanupID) -> Bool) async throws -> Bool {
        if run == id || run.isExpired(at: now()) || tags.contains(CleanupTag(run, .done)) || isDead(run) { return true }
        // A listing in pages may have a pin, and lack the run tag that was written before it.
        let runTag = CleanupTag(run, .run)
        return tags.contains(runTag) ? false : try await !store.exists(runTag.description)
    }

    private func put(_ kind: CleanupTag.Kind, stages: [String]) async throws {
        let tag = CleanupTag(id, kind)
        written.withLock { $0.append(tag) }
        try await store.put(tag, stages: stages)
    }

    /// A listing without them may lack pins that were written before them, too.
    private func listingWithOwnTags() async throws -> [String] {
        let own = Set(written.withLock { $0 }.map(\.description))
        var backoff = ListingBackoff(clock)
        while true {
            let names = try await store.listing().names
            guard let missing = own.subtracting(names).min() else { return names }
            try await backoff.wait(for: "the tag \(missing)")
        }
    }

    /// docker-registry lists a tag before it holds anything.
    private func readPin(_ tag: CleanupTag) async throws -> [String] {
        var backoff = ListingBackoff(clock)
        while true {
            if let stages = try await store.stages(at: tag) { return stages }
            try await backoff.wait(for: "the contents of the tag \(tag)")
        }
    }
}
