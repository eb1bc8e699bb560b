// Reads from the disk what an item needs, and how much space it takes.
import Digests
import Glibc
import SystemPackage

/// The probe finds only the names that `StorePlaces` accepts, so other files in the store's directories are never
/// deleted.
struct ItemProbe {
    struct Measurement {
        let usage: DiskUsage
        /// A directory is walked again when this has changed.
        let version: Int64
        /// The time of the item's file in Unix seconds, which stands for its last use if no event gives that.
        let time: Int64
    }

    private static let passingErrors: [Errno] = [
        .tooManyOpenFiles, .tooManyOpenFilesInSystem, .noMemory, .staleNFSFileHandle,
    ]

    let store: Store
    /// Returns the layers that a step's record names, or nil if the record is of no use.
    let layersOfStep: @Sendable ([UInt8]) -> [BlobDigest]?

    private var places: StorePlaces { StorePlaces(root: store.root) }

    /// A file that cannot be read is of no use, and needs nothing. Only an error that may pass is thrown.
    func needs(of item: StoredItem) throws -> [ItemName] {
        if item.name.kind == .step {
            return (try store.steps.look(at: item.name.text).flatMap(layersOfStep) ?? []).map(ItemName.layer)
        }
        do { return try needs(ofFile: item.name) } catch let error as StoreError {
            guard case .system(_, _, let code) = error, Self.passingErrors.contains(code) else { return [] }
            throw error
        }
    }

    private func needs(ofFile name: ItemName) throws -> [ItemName] {
        switch name.kind {
        case .layer:
            guard let diffID = BlobDigest(hex: name.text) else { return [] }
            // A node serves the layers that it has, and the files of a fetched layer seldom give its tar again.
            let path = store.layers.folder(of: diffID).appending(LayerDirectory.recordName)
            let text = String(decoding: try store.layers.record.readUnlessFailing(path) ?? [], as: UTF8.self)
            let blobs = LayerRecord(text: text)?.blobs.map { ItemName.blob($0.digest) } ?? []
            return try blobs + (ListedLayer(diffID, in: store.layers)?.needs() ?? [])
        case .flattened:
            let parts = try places.path(of: name).flatMap {
                try Disk.read($0.appending(FlatLayers.partsName), atMost: FlatLayers.partsBytesMax)
            }
            return String(decoding: parts ?? [], as: UTF8.self).split(separator: "\n").map {
                ItemName(.layer, String($0))
            }
        case .context: return try ListSegments(of: store.layers).needs(of: name)
        case .step, .blob, .partial, .cache, .clone, .memory, .image: return []
        }
    }

    /// Returns nil if the item is absent.
    ///
    /// - Parameter knownVersion: gives the version for which `item` has its size.
    func measure(_ item: StoredItem, knownVersion: () throws -> Int64?) throws -> Measurement? {
        let name = item.name
        if name.kind == .step {
            return try store.steps.byteCount(of: name.text).map {
                Measurement(usage: DiskUsage(bytes: $0), version: 0, time: 0)
            }
        }
        guard let path = places.path(of: name), let status = places.status(of: name) else { return nil }
        guard Disk.isDirectory(status) else {
            // Some file systems report the blocks of a new file late. Only a download has holes.
            let bytes = max(Disk.storedBytes(status), name.kind == .partial ? 0 : Int64(status.st_size))
            return Measurement(usage: DiskUsage(bytes: bytes, inodes: 1), version: 0, time: Disk.modified(status))
        }
        // The files of a layer never change. The marker of a cache, a mirror or a clone is touched when a use of it ends.
        let marker = places.marker(of: name)
        let version = (Disk.lastWrite(path) ?? 0) &+ (marker.flatMap(Disk.lastWrite) ?? 0)
        let usage =
            try knownVersion() == version
            ? DiskUsage(bytes: item.byteCount, inodes: item.inodeCount)
            : DiskUsage(of: path, countsLinked: name.kind != .flattened)
        return Measurement(usage: usage, version: version, time: marker.flatMap(Disk.modified) ?? Disk.modified(status))
    }
}
