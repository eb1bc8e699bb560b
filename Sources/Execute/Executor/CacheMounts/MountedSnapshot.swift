// Mounts one cache for a step, and turns what the step wrote into a snapshot.
import BlobStore
import Digests
import InputTimes
import Layers
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `MountedSnapshot` is an overlay with a `WarmStart` below and the step's own layer above. No other step sees that layer
/// before `commit`.
final class MountedSnapshot {
    /// `Outcome` describes the run whose writes are kept.
    struct Outcome {
        /// `ExecRequest.cacheWrite`, or a random ID for a run that no other step may need.
        let write: BlobDigest
        let use: CacheMountUse
        let hasSucceeded: Bool
        let hasSecrets: Bool
        /// Stands for the remote caches that may get the step's files; nil for none.
        let audience: BlobDigest?
        var actors = MountSnapshot.Actors()
    }

    let start: WarmStart
    let root: RootDirectory
    private let store: SnapshotStore
    /// It is held from before the start was chosen, by a step with `sharing=locked`.
    private let turn: Flock?
    private let isWritable: Bool
    /// Nil for a read-only mount of an existing snapshot.
    private var upper: LayerLease?
    private let generation: Int64
    private var seen: SeenInputs
    private let putBack: PutBackWatch
    private lazy var verdict = Result { try putBack.verdict() }

    init(_ mount: CacheMounts.Request, of store: SnapshotStore, isWritable: Bool, isCold: Bool, in place: StagePlace)
        async throws
    {
        turn = mount.sharing == .locked ? try Flock(store.layers.root.appending("turn")) : nil
        while try turn?.take() == false { try await Task.sleep(for: SnapshotStore.lockInterval) }
        let need = store.request.need
        generation = try store.update { snapshots in
            snapshots.generation = max(snapshots.generation, need.generation)
            return snapshots.generation
        }
        // A step that only reads has no results of its own to continue.
        let start = try WarmStart(
            in: store, sharing: mount.sharing, isCold: isCold || !isWritable && !need.writes.isEmpty)
        let lower = start.files?.paths.map(\.string) ?? []
        var upper: LayerLease?
        if let top = start.files?.leases.first {
            if isWritable { upper = try store.layers.create(above: top) }
        } else {
            upper = try store.layers.create(mount)
        }
        root = try place.mountOverlay(lower, upper: upper?.path, for: place.users)
        putBack = try PutBackWatch(start, at: root)
        seen = start.files?.seen ?? SeenInputs(newest: nil)
        self.upper = upper
        self.start = start
        self.store = store
        self.isWritable = isWritable
    }

    /// The layer of a step that has failed or was cancelled goes at once.
    deinit {
        upper = nil
        turn?.release()
        store.removeSurplus()
    }

    // MARK: Inputs

    func compare(_ tree: InputTree, for step: InputStep) -> InputComparison {
        var step = step
        step.hasWriters = start.base != nil
        let newest = start.files?.snapshot.newestTime
        seen.limit(to: newest)
        // A step that only reads what its writers left can't rebuild anything there.
        return !isWritable && step.hasWriters
            ? InputComparison(withoutLimits: tree, seen) : InputComparison(tree, of: step, with: seen, newest: newest)
    }

    func begin(_ step: InputStep, on tree: InputTree, after comparison: InputComparison, shown times: [FileTime]) {
        if isWritable { seen.begin(step, on: tree, after: comparison, shown: times) }
    }

    // MARK: Results

    /// Returns the absolute path in the mount of a file that the step may have used as it was put back. Throws
    /// `CacheMountUnavailable` if the file was put back for one of its writers. The step's processes must have ended.
    func misusedFile() throws -> [UInt8]? {
        let misused = try verdict.get().misused
        guard let first = misused.min(by: { $0.lexicographicallyPrecedes($1) }) else { return nil }
        try store.discardSnapshots(withUnconfirmed: misused)
        guard start.base?.unconfirmed.isDisjoint(with: misused) == true else { throw CacheMountUnavailable.unconfirmed }
        return Array(first.dropFirst())
    }

    /// Returns the new snapshot, or nil for a read-only mount. The step's processes must have ended.
    func commit(_ step: InputStep, _ outcome: Outcome) throws -> MountSnapshot? {
        guard isWritable, let upper else { return nil }
        let request = store.request
        var snapshot = MountSnapshot(id: outcome.write, directory: request.directory, generation: generation)
        snapshot.audiences = Set([outcome.audience].compactMap(\.self))
        if let parent = start.files?.snapshot {
            snapshot = MountSnapshot(id: outcome.write, from: parent, continuing: start.base, by: request.step)
            snapshot.audiences = parent.audiences.filter { $0 == outcome.audience }
        }
        snapshot.step = request.step
        snapshot.actors.formUnion(outcome.actors)
        snapshot.unconfirmed = try verdict.get().unused
        snapshot.firstWriter = snapshot.firstWriter ?? outcome.use.step
        snapshot.hasSecrets = snapshot.hasSecrets || outcome.hasSecrets
        snapshot.summary.needed = try store.update { $0.names(of: request.need.writes) }
        var result = OpenSnapshot(snapshot: snapshot, leases: start.files?.leases ?? [], inputs: [])
        if try hasChanges(in: upper) { result.add(try store.layers.seal(upper.name), upper) }
        seen.end(step, newest: result.snapshot.newestTime, hasSucceeded: outcome.hasSucceeded)
        result.inputs = seen.encoded
        try store.add(result)
        return result.snapshot
    }

    private func hasChanges(in upper: LayerLease) throws -> Bool {
        guard let top = start.files?.leases.first else { return true }
        let own = try Directory(upper.path)
        return try !own.names().isEmpty || !own.status().hasAccess(of: Directory(top.path).status())
    }
}
