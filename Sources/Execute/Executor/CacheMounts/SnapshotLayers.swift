// Creates, checks and removes the layers of one cache mount.
import BlobStore
import Digests
import InputTimes
import Layers
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `LayerLease` keeps a layer from being removed.
struct LayerLease: Sendable {
    let name: BlobDigest
    let path: FilePath
    fileprivate let lease: CacheMounts.Lease
}

/// `SealedLayer` is a layer that nothing will write to any more.
struct SealedLayer {
    let layer: MountSnapshot.Layer
    /// The latest modification time in it.
    let newest: FileTime?
}

/// `SnapshotLayers` is the directory that holds a cache's layers and its snapshots' records of inputs. Eviction removes
/// the directory as a whole, and never while this object lives.
final class SnapshotLayers: Sendable {
    static let boot = ShortHash.of(words: [Boot.current])

    private let directory: BlobDigest
    private let store: Store
    private let lease: CacheMounts.Lease
    private let layers: CacheMounts

    /// Creates the directory if it is missing. Nil while it is being evicted.
    init?(of directory: BlobDigest, in store: Store) throws {
        let name = CacheMountDirectory.name(of: directory)
        let caches = try CacheMounts(path: store.prepareCaches().string)
        guard let lease = try caches.lease(name, exclusive: false, creating: CacheMounts.Request(id: "")) else {
            return nil
        }
        self.directory = directory
        self.store = store
        self.lease = lease
        layers = try CacheMounts(path: store.cacheFolder.path.appending(name).string)
    }

    private var folder: CacheMountDirectory { store.cacheFolder }
    var root: FilePath { folder.path.appending(CacheMountDirectory.name(of: directory)) }

    func path(of layer: BlobDigest) -> FilePath { root.appending(layer.hex) }

    /// Nil if the layer is gone.
    func lease(_ name: BlobDigest) throws -> LayerLease? {
        try layers.lease(name.hex, exclusive: false).map { LayerLease(name: name, path: path(of: name), lease: $0) }
    }

    /// Creates a layer with the owner, mode and seed of `request`.
    func create(_ request: CacheMounts.Request = CacheMounts.Request(id: "")) throws -> LayerLease {
        let name = BlobDigest.random()
        guard let lease = try layers.lease(name.hex, exclusive: false, creating: request) else {
            throw CacheMountUnavailable("its cache mount was removed from the store")
        }
        return LayerLease(name: name, path: path(of: name), lease: lease)
    }

    /// Creates the upper directory of an overlay, whose metadata is that of the overlay's root.
    func create(above top: LayerLease) throws -> LayerLease {
        let layer = try create()
        try Directory(layer.path).copyMetadata(of: Directory(top.path))
        return layer
    }

    /// Measures a finished layer, and syncs it in the background. Times in the future become the present: inputs would
    /// otherwise have to be later still, and tools would never be up to date.
    func seal(_ name: BlobDigest) throws -> SealedLayer {
        let files = try Directory(path(of: name))
        var found = try TreeFingerprint(of: files)
        if let newest = found.newest, case let now = FileTime.present, newest > now {
            try TimeWriter(at: files).limit(to: now)
            found = try TreeFingerprint(of: files)
        }
        folder.sync(layer: name, of: directory)
        let layer = MountSnapshot.Layer(
            name: name, entryCount: found.entryCount, byteCount: found.byteCount, fingerprint: found.hash,
            boot: Self.boot)
        return SealedLayer(layer: layer, newest: found.newest)
    }

    /// Returns the layers whose files another program has changed.
    func damaged(among all: [MountSnapshot.Layer]) throws -> Set<BlobDigest> {
        let damaged = folder.damaged(among: all.map(\.name)) { name in
            (try? TreeFingerprint(of: Directory(path(of: name))).hash) == all.first { $0.name == name }?.fingerprint
        }
        // A walk that was cancelled has found nothing.
        try Task.checkCancellation()
        return damaged
    }

    /// Detaches what no snapshot uses and no lease holds, such as the layer of a failed step. The caller holds the lock of the
    /// cache's record, and deletes the returned directories afterwards.
    func detachUnused(by snapshots: [MountSnapshot]) throws -> [FilePath] {
        let used = Set(snapshots.flatMap { $0.layers.map(\.name) })
        folder.removeNotes(in: directory, except: Set(snapshots.map(\.id)))
        try CacheMounts.removeDrafts(in: root.string)
        return try folder.layers(of: directory).filter { !used.contains($0) }.compactMap { name in
            guard let lease = try layers.lease(name.hex, exclusive: true) else { return nil }
            defer { lease.end() }
            return try folder.detach(layer: name, of: directory)
        }
    }
}

extension MountSnapshot {
    /// Puts a layer on top.
    mutating func add(_ sealed: SealedLayer) {
        layers.insert(sealed.layer, at: 0)
        newest = [newest, sealed.newest?.unixNanoseconds].compactMap(\.self).max()
    }

    var newestTime: FileTime? { newest.map { FileTime(unixNanoseconds: $0) } }
}
