// Creates a snapshot of a cache mount on this host that equals another host's.
import BlobStore
package import Digests
import Fetching
import Layers
import Linux
package import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `CacheMountReceiver` writes one layer over the most similar local snapshot, so the files of that one are not sent. A
/// transfer that fails adds nothing.
package final class CacheMountReceiver {
    private let store: SnapshotStore
    private var snapshot: OpenSnapshot
    private let upper: LayerLease
    private let work: FilePath
    private let root: Directory
    /// Files are staged in the overlay, since they can't be renamed into another mount.
    private let staging = Array(BlobDigest.random().hex.utf8)
    private var index = ContentIndex()
    package let update: TreeUpdate

    /// - Parameter audience: for a snapshot from a remote cache, where it may go from here.
    package init(
        _ request: CacheMountRequest, header: SnapshotHeader, listing: [UInt8], into caches: HostCacheMounts,
        audience: BlobDigest? = nil
    ) async throws {
        guard request.accepts(header.snapshot) else { throw CacheMountUnavailable("it offered another snapshot") }
        guard !caches.records.isRevoked(header.snapshot) else {
            throw CacheMountUnavailable("a revoked client or node has written to its snapshot")
        }
        let listing = try TreeListing(encoded: listing)
        let store = try await SnapshotStore(for: request, caches.records)
        var snapshot = try store.arrival(of: header)
        snapshot.snapshot.audiences.formUnion([audience].compactMap(\.self))
        let upper = try snapshot.leases.first.map(store.layers.create(above:)) ?? store.layers.create()
        let work = store.store.work.temporaryPath("work")
        try HostDirectory.make(work)
        let writable = Overlay.Writable(upper: upper.path.string, work: work.string)
        let handle =
            try snapshot.leases.isEmpty
            ? store.mount([upper.path], upper: nil) : store.mount(snapshot.paths, upper: writable)
        let root = try Directory(duplicating: handle.descriptor)
        withExtendedLifetime(handle) {}
        let present = snapshot.leases.isEmpty ? nil : try store.scan(root)
        try root.makeDirectory(staging)
        update = TreeUpdate(to: listing, from: present?.listing, staging: try root.child(staging))
        index = present?.index ?? index
        self.store = store
        self.snapshot = snapshot
        self.upper = upper
        self.work = work
        self.root = root
        if present != nil { try update.reuseFiles(ofTarget: root) }
    }

    deinit { HostDirectory.removeTree(work) }

    /// Throws unless the store has disk space for the files that must be sent.
    package func requireSpace() async throws {
        let store = store.store
        let bytes = wantedBytes
        if (0...store.diskBytes).contains(bytes) {
            await store.evictor?.makeSpace(for: bytes)
            if bytes < store.freeBytes - (store.evictor?.reserve ?? 0) { return }
        }
        throw CacheMountUnavailable("this node has no room for its \(bytes) bytes")
    }

    /// Names the files whose contents must be sent.
    package var request: [UInt8] { update.request }

    package var wantedBytes: Int64 { update.wantedBytes }

    package func take(_ piece: ArraySlice<UInt8>) throws { try update.take(piece) }

    package func commit() throws {
        guard update.isComplete else { throw CacheMountUnavailable("the transfer ended early") }
        try update.apply(to: root, index: &index)
        try root.removeTree(staging)
        try root.file().setModified(update.rootTime)
        try? index.write(to: store.indexPath)
        snapshot.add(try store.layers.seal(upper.name), upper)
        try store.finishArrival(of: snapshot)
    }
}

extension SnapshotStore {
    /// Returns the header's snapshot with the layers of the most similar local one, or with none.
    func arrival(of header: SnapshotHeader) throws -> OpenSnapshot {
        var snapshot = header.snapshot
        let similar = try open { snapshots in
            // The files of an emptied mount must leave the disk.
            let own = snapshots.all.filter {
                $0.directory == request.directory && $0.summary.generation >= snapshot.summary.generation
            }
            return ([snapshot.id] + snapshot.parents).compactMap { id in own.first { $0.id == id } }.first ?? own.last
        }
        snapshot.directory = request.directory
        snapshot.layers = similar?.snapshot.layers ?? []
        snapshot.isForeign = true
        // The sender's clock may be ahead, and the files that stay are no later than this host's newest.
        snapshot.newest = similar?.snapshot.newest.map { min($0, snapshot.newest ?? $0) }
        return OpenSnapshot(snapshot: snapshot, leases: similar?.leases ?? [], inputs: header.inputs)
    }

    func finishArrival(of snapshot: OpenSnapshot) throws {
        var snapshot = snapshot
        _ = try squash(&snapshot)
        try add(snapshot)
        removeSurplus()
    }
}
