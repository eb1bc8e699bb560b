// Chooses the copy of a cache mount that a step gets.
import BlobStore
import Digests
import Linux
import Sandbox
import Stages

/// `MountedCopy` is a copy that a step has mounted, with the lease that the step holds on it.
struct MountedCopy {
    let lease: CacheMounts.Lease
    let place: CacheMountCopies.Place
    let isNew: Bool
    let isComplete: Bool
    /// `CopyUser.id`.
    let user: BlobDigest
    fileprivate var use: CopyUse?
}

/// `CopyChooser` gives a step a copy that has what it needs and that no conflicting step is using. It starts an empty
/// copy only if the step's need allows that.
struct CopyChooser {
    /// `Wish` describes how a step will use the copy.
    struct Wish {
        let mount: CacheMounts.Request
        /// Nil for a read-only mount.
        let write: BlobDigest?
        /// Nil for a request that states no needs.
        let step: BlobDigest?
        var audience: BlobDigest?
        /// A secret has touched the step, so no review may start from what it writes.
        var hasSecrets = false
        var work = CopyUser.Work()
        var runsAlone = false
        var startsEmpty = false
    }

    /// `Reserved` is thrown when the only copy with the needed writes is reserved for another image.
    struct Reserved: Error {}

    /// The least wait for a warm copy, in milliseconds. A further copy also costs downloads and disk space, which the
    /// times of steps do not show.
    private static let warmPatienceMin: Int64 = 10_000
    /// Once there are this many copies, a step waits for one of them without a timeout.
    private static let copiesMax = CacheMountDirectory.copiesMax / 2

    private let copies: CopyStore
    private let mounts: CacheMounts
    private let request: CacheMountRequest
    private let wish: Wish
    private let saving: Int64
    private let id: BlobDigest
    private let start = ContinuousClock.now

    /// - Parameter saving: milliseconds that a warm copy is expected to save the step.
    init(_ request: CacheMountRequest, _ wish: Wish, saving: Int64, in copies: CopyStore) throws {
        self.copies = copies
        self.request = request
        self.wish = wish
        self.saving = saving
        mounts = try copies.mounts()
        id = wish.write ?? .random()
    }

    private var need: CacheMountNeed { request.need }

    /// Waits while the copy is locked. A private mount takes another copy instead, unless it needs writes.
    func mount() async throws -> MountedCopy {
        while true {
            let (mounted, record) = try copies.update(request.key, directory: request.directory) { record in
                (try choose(from: &record), record)
            }
            if var mounted {
                mounted.use = try CopyUse(
                    of: mounted.place, mounted.lease, key: request.key, writes: wish.write != nil || mounted.isNew,
                    user: id, in: copies, mounts)
                if !record.surplus(now: FileTime.present.unixMilliseconds).isEmpty {
                    copies.removeSurplus(of: request.key, in: mounts)
                }
                return mounted
            }
            try CopyCheckpoints(copies, request.key).catchUp(record.entries, in: mounts)
            try await Task.sleep(for: HostCacheMounts.lockInterval)
        }
    }

    /// Whether the step should start an empty copy instead of waiting for one that conflicting steps use.
    private func hasWaited(for busy: [CacheMountCopies.Entry]) -> Bool {
        let isWarm = busy.contains { $0.log.newest != nil }
        return start.duration(to: .now) >= .milliseconds(max(saving, isWarm ? Self.warmPatienceMin : 0))
    }

    private func choose(from record: inout CacheMountCopies) throws -> MountedCopy? {
        var flags: CopyUser.Flags = wish.write == nil ? [] : .writes
        if !need.writes.isEmpty { flags.insert(.needsWrites) }
        if wish.runsAlone { flags.insert(.runsAlone) }
        let now = FileTime.present.unixMilliseconds
        let user = CopyUser(id: id, job: need.job, work: wish.work, flags: flags, startedAt: now)
        guard let mounted = try lease(for: user, of: &record) else { return nil }
        record[mounted.place]?.copy.noteAudience(wish.audience, isNew: mounted.isNew, isWritten: wish.write != nil)
        if wish.hasSecrets, wish.write != nil { record[mounted.place]?.copy.add([CacheMountCopy.secretWrite]) }
        record.noteUse(of: mounted.place, need: need, write: wish.write, step: wish.step, now: now)
        record[mounted.place]?.log.begin(user, needing: need.writes.map(\.id))
        return mounted
    }

    private func lease(for user: CopyUser, of record: inout CacheMountCopies) throws -> MountedCopy? {
        let found = wish.startsEmpty ? [] : record.candidates(for: need, in: request.directory, step: wish.step)
        if found.first?.log.isReserved(against: need) == true { throw Reserved() }
        let isPrivate = wish.mount.sharing == .private && need.writes.isEmpty
        let mayLeave =
            wish.mount.sharing == .shared && need.writes.isEmpty && need.job != .unknown
            && found.first?.log.images.contains(need.job.image) != true
        for entry in found.prefix(isPrivate || mayLeave ? found.count : 1) {
            let isAdmitted = entry.log.admits(user)
            // `lease` looks for dead users itself.
            if !isAdmitted { try copies.noteDeadUsers(of: entry.place, in: &record, mounts) }
            if isAdmitted, !copies.isGated(entry.place),
                let lease = try copies.lease(
                    entry.place, exclusive: wish.mount.sharing != .shared, of: &record, in: mounts)
            {
                return MountedCopy(
                    lease: lease, place: entry.place, isNew: false, isComplete: entry.copy.isComplete, user: id)
            }
            // A transfer or a checkpoint ends soon.
            if record[entry.place]?.log.isBehind == true || isAdmitted && !isPrivate { return nil }
        }
        guard found.isEmpty || isPrivate || mayLeave && hasWaited(for: found) && found.count < Self.copiesMax else {
            return nil
        }
        if need.onOverwrite == .stop, record.hasOverwritten(need) {
            throw CacheMountUnavailable("another build overwrote what earlier steps wrote to its cache mount")
        }
        guard need.mayStartEmpty else {
            throw CacheMountUnavailable("its cache mount no longer has what earlier steps wrote")
        }
        let (place, lease) = try copies.create(
            in: request.directory, wish.mount, exclusive: wish.mount.sharing != .shared, in: mounts)
        if wish.startsEmpty { record.unbind(need.job) }
        record.addEmpty(for: need, at: place, head: .random())
        return MountedCopy(lease: lease, place: place, isNew: true, isComplete: need.writes.isEmpty, user: id)
    }
}
