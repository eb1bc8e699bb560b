// Reads a snapshot of a cache mount for another node or a remote cache.
import BlobStore
package import Digests
import Fetching
import Layers
import Linux
package import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `SentSnapshot` lists the files of a snapshot, and keeps them readable while the object lives. No step waits for it.
package final class SentSnapshot: Sendable {
    package let listing: TreeListing
    private let open: OpenSnapshot
    private let store: SnapshotStore
    private let root: Handle

    init(_ open: OpenSnapshot, of store: SnapshotStore) throws {
        let root = try store.mount(open.paths, upper: nil)
        listing = try store.scan(Directory(duplicating: root.descriptor)).listing
        self.open = open
        self.store = store
        self.root = root
    }

    /// `CacheMountReceiver` takes it.
    package var header: SnapshotHeader { SnapshotHeader(open.snapshot, inputs: open.inputs) }

    package func mayBeExported(to audience: BlobDigest) -> Bool { open.snapshot.audiences.contains(audience) }

    /// - Parameter request: `CacheMountReceiver.request`.
    package func contents(_ request: [UInt8]) throws -> ContentReader {
        try ContentReader(listing, at: Directory(duplicating: root.descriptor), request: request)
    }
}

extension SnapshotStore {
    var indexPath: FilePath { layers.root.appending("index") }

    /// Returns the root of an overlay that is in no mount table. It ends with the last handle into it.
    ///
    /// - Parameter upper: the overlay's upper and work directories.
    func mount(_ lower: [FilePath], upper: Overlay.Writable?) throws -> Handle {
        guard lower.count > 1 || upper != nil else { return try Handle.open(path: lower[0].string) }
        let target = store.work.temporaryPath("cache")
        try HostDirectory.make(target)
        defer { HostDirectory.removeTree(target) }
        try Overlay(lower: lower.map(\.string), writable: upper).mount(at: target.string)
        defer { try? Overlay.unmount(target.string) }
        return try Handle.open(path: target.string)
    }

    /// Snapshots share most of their files, so one index serves them all.
    func scan(_ root: Directory) throws -> (listing: TreeListing, index: ContentIndex) {
        let (listing, index) = try TreeScan.run(root, known: ContentIndex(at: indexPath))
        // Without it the next scan reads all files again.
        try? index.write(to: indexPath)
        return (listing, index)
    }
}
