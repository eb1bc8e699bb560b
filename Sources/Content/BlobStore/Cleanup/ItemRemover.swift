// Takes items out of a store without letting any reader see half of one.
import Layers
import Linux
import SystemPackage

/// A directory is renamed into the trash, which is emptied later. Open files stay readable.
struct ItemRemover {
    enum Outcome {
        case removed
        /// Another program has deleted the item.
        case absent
        /// Only its lock says that a cache mount or a download is in use.
        case locked
    }

    let store: Store
    /// The owner of each claim.
    var owners: [ItemName: any StoreClaims] = [:]

    private var places: StorePlaces { StorePlaces(root: store.root) }

    /// A step has no file: its record is deleted with its row.
    func remove(_ item: StoredItem) throws -> Outcome {
        let name = item.name
        switch name.kind {
        case .step: return .removed
        case .memory, .image:
            guard let owner = owners[name], !owner.isUsedSince(item) else { return .locked }
            try owner.remove(name)
            return .removed
        case .partial, .cache:
            guard let path = places.path(of: name) else { return .absent }
            guard let lock = try FileLock.take(PartialBlob.lockPath(path)) else { return .locked }
            defer { lock.removeFile() }
            return try remove(name)
        case .flattened, .blob, .layer, .context, .clone: return try remove(name)
        }
    }

    private func remove(_ name: ItemName) throws -> Outcome {
        guard let path = places.path(of: name), let status = places.status(of: name) else { return .absent }
        // A large file takes long to delete, and processes wait for the cleaner meanwhile.
        guard Disk.isDirectory(status) || Disk.storedBytes(status) > 1 << 20 else {
            store.freeSpace.sample()
            try Disk.remove(path)
            return .removed
        }
        try Disk.rename(path, to: places.trash.appending(Random.name()))
        return .removed
    }

    func emptyTrash(_ checkpoint: () throws -> Void) throws {
        for name in try Directory(places.trash).names() {
            try checkpoint()
            // Running steps must see that the disk was full before this deletion hides it.
            store.freeSpace.sample()
            try TreeRemoval.remove(places.trash.appending(String(decoding: name, as: UTF8.self)))
        }
    }
}
