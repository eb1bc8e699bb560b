// Decides which steps may run on one copy of a cache mount at once, and whose writes were overwritten
// (MeshInternals.md#overwrites).
package import Digests

/// The log tracks the running and past steps of one copy. A *checkpoint* is a scan of the copy's files after a step,
/// which shows what the step has overwritten. Times are Unix milliseconds.
package struct CopyLog: Hashable, Sendable {
    /// This records whether the runs of one command overwrite files or only add them.
    package struct Command: Hashable, Sendable {
        package let hash: UInt64
        /// Of the sources and the recipe of its last run.
        package var version: UInt64
        /// -1 after it overwrote or rewrote a file. Each later run of another version that only added files raises it, up to 1.
        package var score: Int64

        package init(hash: UInt64, version: UInt64, score: Int64) {
            self.hash = hash
            self.version = version
            self.score = score
        }
    }

    /// A dependency records that a step of the image has needed the write.
    package struct Dependency: Hashable, Sendable {
        package let image: BlobDigest
        package let write: BlobDigest

        package init(image: BlobDigest, write: BlobDigest) {
            self.image = image
            self.write = write
        }
    }

    /// A reservation keeps other jobs off the copy between a writer and its readers, until it expires.
    package struct Reservation: Hashable, Sendable {
        package let job: CacheMountJob
        package let until: Int64

        package init(job: CacheMountJob, until: Int64) {
            self.job = job
            self.until = until
        }
    }

    private enum Overlap {
        case refused
        /// As in a clean build.
        case free
        /// The steps run again if a file is overwritten or rewritten meanwhile.
        case checked
        /// The same, and two writers may add different files under one name.
        case mixed
    }

    private static let commandsMax = 256
    private static let imagesMax = 64
    private static let dependenciesMax = 256
    /// For the steps between a writer and its next reader. A build that fails before that reader leaves the copy reserved.
    private static let reservationTime: Int64 = 600_000

    /// Counts the checkpoints. A copy that was adopted, migrated or restored without a log has 0 until its first.
    package var checkpoint: Int64 = 0
    /// By write, the checkpoint after it. The write has left all files that the copy had then, whoever made them.
    package var ends: [BlobDigest: Int64] = [:]
    /// The latest modification time in the copy, in Unix nanoseconds; nil while it is empty.
    package var newest: Int64?
    package var users: [CopyUser] = []
    /// The most recently run last.
    package var commands: [Command] = []
    /// `CacheMountJob.image` of recent steps: all steps of an image must meet in one copy.
    package var images: [BlobDigest] = []
    package var dependencies: [Dependency] = []
    package var reservation: Reservation?

    package init() {}

    // MARK: Starting

    package func isReserved(against need: CacheMountNeed) -> Bool {
        guard let holder = reservation?.job, holder.owner != need.job.owner else { return false }
        return holder.protection == .image || holder.build != need.job.build || need.writes.isEmpty
    }

    package func admits(_ user: CopyUser) -> Bool { users.allSatisfy { overlap(user, $0) != .refused } }

    private func overlap(_ one: CopyUser, _ other: CopyUser) -> Overlap {
        let both = [one, other]
        let flags = one.flags.union(other.flags)
        let agree = one.work.agrees(with: other.work)
        if !flags.contains(.writes) { return .free }
        if one.job.image == other.job.image, one.job != .unknown { return .free }
        if flags.contains(.runsAlone) { return .refused }
        if both.contains(where: { $0.job.protection == .image }) { return .refused }
        if agree, one.job.build == other.job.build { return .free }
        if one.job.build != other.job.build, both.contains(where: { $0.job.protection != .none }) { return .refused }
        let score = both.filter { $0.flags.contains(.writes) }.map(self.score).min() ?? 0
        if score > 0 { return .checked }
        guard score == 0, agree, !both.contains(where: \.job.hasReaders) else { return .refused }
        return flags.contains(.needsWrites) ? .checked : .mixed
    }

    private func score(of user: CopyUser) -> Int64 { commands.first { $0.hash == user.work.command }?.score ?? 0 }

    package mutating func begin(_ user: CopyUser, needing writes: [BlobDigest] = []) {
        var user = user
        dependencies = (dependencies + writes.map { Dependency(image: user.job.image, write: $0) }).suffix(
            Self.dependenciesMax)
        for index in users.indices {
            var flags: CopyUser.Flags = []
            switch overlap(user, users[index]) {
            case .checked, .refused: flags.insert(.isChecked)
            case .mixed:
                flags.insert(.isChecked)
                if user.flags.intersection(users[index].flags).contains(.writes) { flags.insert(.isMixed) }
            case .free: break
            }
            users[index].flags.formUnion(flags)
            user.flags.formUnion(flags)
        }
        users.append(user)
        images = images.filter { $0 != user.job.image }.suffix(Self.imagesMax - 1) + [user.job.image]
        reserve(for: user.job, now: user.startedAt)
    }

    private mutating func reserve(for job: CacheMountJob, now: Int64) {
        guard job.protection != .none else { return }
        if job.hasReaders {
            reservation = Reservation(job: job, until: now + Self.reservationTime)
        } else if reservation?.job.owner == job.owner {
            reservation = nil
        }
    }

    // MARK: Ending

    /// Whether the end of these users calls for a look at the files.
    package func needsCheckpoint(after ids: [BlobDigest]) -> Bool {
        users.contains { ids.contains($0.id) && !$0.flags.isDisjoint(with: [.writes, .isChecked]) }
    }

    /// The start of the oldest step whose half-written files must not fail the check of another.
    package func busySince(without ids: [BlobDigest]) -> Int64? {
        users.filter { !ids.contains($0.id) && $0.flags.contains([.writes, .isChecked]) }.map(\.startedAt).min()
    }

    /// - Parameters:
    ///   - oldestOverwritten: the checkpoint that first saw a file which is now changed or gone.
    ///   - rewrittenAt: when a file was last written again with its old content. No write is lost by that, but a step that ran
    ///     meanwhile may have read a part of the file.
    package mutating func noteCheckpoint(
        oldestOverwritten: Int64?, rewrittenAt: Int64? = nil, newest: Int64?, of copy: inout CacheMountCopy
    ) {
        checkpoint = checkpoint + 1
        self.newest = newest
        // No step has caused an earlier ctime: the store may have been copied, for example.
        let hasRewrites = rewrittenAt.map { time in users.contains { $0.startedAt <= time } } ?? false
        guard oldestOverwritten != nil || hasRewrites else { return }
        let writers = users.filter { $0.flags.contains(.writes) }
        if let oldestOverwritten { loseWrites(since: oldestOverwritten, to: writers, of: &copy) }
        for index in users.indices where users[index].flags.contains(.isChecked) {
            users[index].flags.insert(.isSpoiled)
        }
        for user in writers where writers.count == 1 || user.flags.contains(.isChecked) {
            // A first run that only rewrites files stays unrecorded until it ends.
            guard oldestOverwritten != nil || commands.contains(where: { $0.hash == user.work.command }) else {
                continue
            }
            noteRun(of: user) { _ in -1 }
        }
    }

    private func loseWrites(since oldestOverwritten: Int64, to writers: [CopyUser], of copy: inout CacheMountCopy) {
        let needed = Set(dependencies)
        for (write, end) in ends where end >= oldestOverwritten {
            // Images that build on one writer change its files in a clean build too.
            let authors = Set(
                writers.map {
                    needed.contains(Dependency(image: $0.job.image, write: write)) ? $0.job.build : $0.job.image
                })
            copy.noteOverwritten(write, by: authors.count == 1 ? authors.first : nil)
        }
        if oldestOverwritten <= 1 { copy.untrackedUntil = nil }
    }

    /// Called after the checkpoint. False when the step's result must not be used.
    @discardableResult
    package mutating func end(_ id: BlobDigest, hasSucceeded: Bool, of copy: inout CacheMountCopy, now: Int64) -> Bool {
        guard let index = users.firstIndex(where: { $0.id == id }) else { return true }
        let user = users.remove(at: index)
        if hasSucceeded, user.job.hasReaders { reserve(for: user.job, now: now) }
        guard user.flags.contains(.writes) else { return !user.flags.contains(.isSpoiled) }
        ends[id] = checkpoint
        if !user.flags.isDisjoint(with: [.isSpoiled, .isMixed]) { copy.noteOverwritten(id, by: nil) }
        if hasSucceeded, !user.flags.contains(.isSpoiled) {
            noteRun(of: user) { earlier in
                earlier.map { $0.version == Self.version(of: user) ? $0.score : min($0.score + 1, 1) } ?? 0
            }
        }
        return !user.flags.contains(.isSpoiled)
    }

    private static func version(of user: CopyUser) -> UInt64 { user.work.sources ^ user.work.recipe }

    private mutating func noteRun(of user: CopyUser, score: (_ earlier: Command?) -> Int64) {
        let earlier = commands.firstIndex { $0.hash == user.work.command }.map { commands.remove(at: $0) }
        let command = Command(hash: user.work.command, version: Self.version(of: user), score: score(earlier))
        commands = commands.suffix(Self.commandsMax - 1) + [command]
    }
}
