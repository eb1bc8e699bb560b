// Opens and adds the snapshots of one cache mount.
import BlobStore
import Digests
import InputTimes
import Layers
import Linux
import Mirroring
import Stages
import SystemPackage

/// `OpenSnapshot` is a snapshot whose layers stay while the value lives.
struct OpenSnapshot: Sendable {
    var snapshot: MountSnapshot
    /// Top first.
    var leases: [LayerLease]
    /// The encoded `SeenInputs`; empty if they are unknown.
    var inputs: [UInt8]

    var paths: [FilePath] { leases.map(\.path) }
    var seen: SeenInputs { SeenInputs(encoded: inputs) ?? SeenInputs(newest: snapshot.newestTime) }

    func files() throws -> MergedDirectory { try MergedDirectory(layers: paths) }

    mutating func add(_ sealed: SealedLayer, _ lease: LayerLease) {
        snapshot.add(sealed)
        leases.insert(lease, at: 0)
    }
}

/// `SnapshotStore` is a request's access to its cache on this host. It gives out no snapshot with a damaged layer. Its
/// calls block their thread.
struct SnapshotStore: Sendable {
    /// The polling interval for a lock, since flock cannot be awaited.
    static let lockInterval = Duration.milliseconds(20)

    let request: CacheMountRequest
    let layers: SnapshotLayers
    private let records: SnapshotRecords

    init(for request: CacheMountRequest, _ records: SnapshotRecords) async throws {
        self.request = request
        self.records = records
        // The snapshots of an evicted directory must leave the record before the directory is created again.
        try records.update(request.key, directory: request.directory) { _ in }
        while true {
            if let layers = try SnapshotLayers(of: request.directory, in: records.store) {
                self.layers = layers
                return
            }
            try await Task.sleep(for: Self.lockInterval)
        }
    }

    var store: Store { records.store }

    func update<Value>(_ body: (inout MountSnapshots) throws -> Value) throws -> Value {
        try records.update(request.key, body)
    }

    /// Opens the snapshot that `choose` returns, and asks again after a damaged one.
    func open(_ choose: (MountSnapshots) -> MountSnapshot?) throws -> OpenSnapshot? {
        while true {
            let opened = try update { snapshots -> OpenSnapshot? in
                guard var snapshot = choose(snapshots) else { return nil }
                snapshot.usedAt = FileTime.present.unixMilliseconds
                snapshots[snapshot.id] = snapshot
                return OpenSnapshot(
                    snapshot: snapshot, leases: try snapshot.layers.compactMap { try layers.lease($0.name) },
                    inputs: store.cacheFolder.readInputs(of: snapshot.id, in: request.directory) ?? [])
            }
            guard let opened else { return nil }
            let absent = Set(opened.snapshot.layers.map(\.name)).subtracting(opened.leases.map(\.name))
            let damaged = absent.isEmpty ? try layers.damaged(among: opened.snapshot.layers) : absent
            guard !damaged.isEmpty else { return opened }
            try update { $0.remove { $0.layers.contains { damaged.contains($0.name) } } }
        }
    }

    /// Writes a layer for `stack`, and puts it on top if it changes anything.
    func apply(_ rule: LayerDelta.Rule, of source: OpenSnapshot, to stack: inout OpenSnapshot) throws -> LayerDelta {
        let layer = try layers.create()
        let delta = try LayerDelta(rule, of: source.files(), over: stack.files(), into: Directory(layer.path))
        if delta.isMerged, delta.count > 0 || stack.leases.isEmpty { stack.add(try layers.seal(layer.name), layer) }
        return delta
    }

    /// Replaces the top layers of a deep snapshot with one, and returns whether it did.
    func squash(_ open: inout OpenSnapshot) throws -> Bool {
        let count = open.snapshot.squashCount
        guard count > 0 else { return false }
        var rest = open
        rest.snapshot.layers.removeFirst(count)
        rest.leases.removeFirst(count)
        _ = try apply(.all, of: open, to: &rest)
        rest.snapshot.newest = open.snapshot.newest
        open = rest
        return true
    }

    /// Records a new snapshot, or replaces the one with its ID.
    func add(_ open: OpenSnapshot) throws {
        try update { snapshots in
            var snapshot = open.snapshot
            snapshot.usedAt = FileTime.present.unixMilliseconds
            let names = snapshots[snapshot.id]?.summary.writes ?? []
            snapshot.summary.writes += Set(names).subtracting(snapshot.summary.writes).sorted()
            try store.cacheFolder.write(inputs: open.inputs, of: snapshot.id, in: request.directory)
            snapshots[snapshot.id] = snapshot
            snapshots.generation = max(snapshots.generation, snapshot.summary.generation)
        }
        // Later steps of the build may count on it.
        store.pins.noteUse([ItemName(.cache, CacheMountDirectory.name(of: request.directory))])
    }

    /// Gives no further step a snapshot in which one of the paths is unconfirmed.
    func discardSnapshots(withUnconfirmed paths: Set<[UInt8]>) throws {
        try update { $0.remove { $0.directory == request.directory && !$0.unconfirmed.isDisjoint(with: paths) } }
    }

    /// What can't be removed stays until the next time, or until eviction.
    func removeSurplus() {
        let detached = try? update { snapshots in
            snapshots.removeSurplus(now: FileTime.present.unixMilliseconds)
            return try layers.detachUnused(by: snapshots.all.filter { $0.directory == request.directory })
        }
        for path in detached ?? [] { try? Kernel.removeTree(try FileName(path.string)) }
    }
}
