// Turns the copies of a cache mount that releases up to 0.4.0 stored into snapshots.
import BlobStore
import Digests
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage
import Wire

/// The migration moves each intact copy into its cache's directory, as the only layer of a snapshot. It runs at a cache's
/// first use, because only a step can name the record of a directory that was never tracked.
struct CopyMigration {
    let key: CacheMountKey
    let store: Store

    private var folder: CacheMountDirectory { store.cacheFolder }

    static func keys(in folder: CacheMountDirectory) -> [CacheMountKey] {
        folder.keys(of: .copies).compactMap { folder.read(.copies, $0) }.compactMap { bytes in
            var reader = ByteReader(bytes[...], varints: .canonical)
            return try? CacheMountKey(from: &reader)
        }
    }

    /// The caller holds the lock of the cache's record.
    ///
    /// - Parameter directory: is searched for copies that no record lists.
    func run(searching directory: BlobDigest?) throws -> MountSnapshots {
        var snapshots = MountSnapshots()
        let recorded = (try? read(generation: &snapshots.generation)) ?? []
        var found = recorded.filter { !$0.isDamaged }.map { (number: $0.number, snapshot: $0.snapshot) }
        for number in 0..<CacheMountDirectory.copiesMax {
            guard let directory, case let name = CacheMountDirectory.name(ofCopy: number, of: directory),
                folder.contains(name),
                !recorded.contains(where: { $0.number == number && $0.snapshot.directory == directory })
            else { continue }
            found.append((number, MountSnapshot(id: .random(), directory: directory, generation: 0)))
        }
        for (number, snapshot) in found.sorted(by: { $0.snapshot.usedAt < $1.snapshot.usedAt }) {
            guard let layer = try move(number, of: snapshot.directory) else { continue }
            var snapshot = snapshot
            snapshot.add(layer)
            // Copies were never mixed, so none is merged into a later one.
            snapshot.parents = snapshots.all.map(\.id)
            snapshots.all.append(snapshot)
        }
        return snapshots
    }

    private func read(generation: inout Int64) throws -> [StoredCopy] {
        guard let bytes = folder.read(.copies, key.digest) else { return [] }
        var reader = ByteReader(bytes[...], varints: .canonical)
        _ = try CacheMountKey(from: &reader)
        generation = try reader.signed()
        return try reader.list { try StoredCopy(from: &$0) }
    }

    /// Nil for a copy that is gone, damaged, or in use by an earlier release.
    private func move(_ number: Int, of directory: BlobDigest) throws -> SealedLayer? {
        let name = CacheMountDirectory.name(ofCopy: number, of: directory)
        guard folder.contains(name), let lease = try CacheMounts(path: folder.path.string).lease(name, exclusive: true),
            !CopyMarks(of: name, in: folder).showDamage, let layers = try SnapshotLayers(of: directory, in: store)
        else { return nil }
        defer { lease.end() }
        let layer = BlobDigest.random()
        try folder.move(copy: name, to: layers.path(of: layer))
        return try layers.seal(layer)
    }
}
