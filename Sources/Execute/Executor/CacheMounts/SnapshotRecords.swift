// Reads and changes the records of the cache mounts in a store.
import BlobStore
import Digests
import Stages

/// `SnapshotRecords` may be used by several processes at once. A record changes only under its lock, and lists no snapshot
/// that was evicted, may have been lost in a crash, or has writes of a revoked certificate.
struct SnapshotRecords: Sendable {
    let store: Store
    let witness: (any StepSigner)?
    let refreshes: RefreshLog?

    private var folder: CacheMountDirectory { store.cacheFolder }

    /// The keys of all caches in the store.
    var keys: Set<CacheMountKey> {
        let records = folder.keys(of: .snapshots).compactMap { folder.read(.snapshots, $0) }
        return Set(records.compactMap { try? SnapshotRecord(encoded: $0).key } + CopyMigration.keys(in: folder))
    }

    /// Runs `body` under the record's lock, and stores what it changed.
    ///
    /// - Parameter directory: as for `CopyMigration.run`.
    func update<Value>(
        _ key: CacheMountKey, directory: BlobDigest? = nil, _ body: (inout MountSnapshots) throws -> Value
    ) throws -> Value {
        _ = try store.prepareCaches()
        return try folder.withLock(key.digest) {
            var stored = folder.read(.snapshots, key.digest).flatMap { try? SnapshotRecord(encoded: $0) }
            var record = stored ?? SnapshotRecord(key: key)
            if stored == nil {
                record.snapshots = try CopyMigration(key: key, store: store).run(searching: directory)
                try write(record, replacing: nil)
                stored = record.snapshots.all.isEmpty ? nil : record
            }
            removeLost(from: &record.snapshots)
            record.snapshots.remove(where: isRevoked)
            record.snapshots.generation = generation(of: key, atLeast: record.snapshots.generation)
            let known = record.snapshots.generation
            let value = try body(&record.snapshots)
            if record.snapshots.generation > known { _ = generation(of: key, atLeast: record.snapshots.generation) }
            try write(record, replacing: stored)
            return value
        }
    }

    /// Tells the mesh of a generation of the cache, and returns the newest one that is known.
    func generation(of key: CacheMountKey, atLeast known: Int64) -> Int64 {
        guard let refreshes else { return known }
        let digest = key.digest
        refreshes.note([RefreshLog.Entry(key: digest, time: known)])
        return max(known, refreshes.time(of: digest))
    }

    func isRevoked(_ snapshot: MountSnapshot) -> Bool { witness?.revoked(among: snapshot.actors.all) != nil }

    private func write(_ record: SnapshotRecord, replacing stored: SnapshotRecord?) throws {
        guard record != stored, stored != nil || !record.snapshots.all.isEmpty else { return }
        // An older record costs only snapshots after a crash, unless it undoes the emptying of the mount.
        try folder.write(
            record.key.digest, record.encoded, directories: Set(record.snapshots.all.map(\.directory)),
            syncs: record.snapshots.generation != stored?.snapshots.generation ?? 0)
    }

    private func removeLost(from snapshots: inout MountSnapshots) {
        for index in snapshots.all.indices {
            let snapshot = snapshots.all[index]
            for (position, layer) in snapshot.layers.enumerated()
            where layer.boot != 0 && layer.boot != SnapshotLayers.boot
                && folder.isSynced(layer: layer.name, of: snapshot.directory)
            {
                snapshots.all[index].layers[position].boot = 0
            }
        }
        let present = Set(snapshots.all.map(\.directory)).filter { folder.contains(CacheMountDirectory.name(of: $0)) }
        snapshots.remove { snapshot in
            !present.contains(snapshot.directory)
                || snapshot.layers.contains { $0.boot != 0 && $0.boot != SnapshotLayers.boot }
        }
    }
}
