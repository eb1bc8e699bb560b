// Lists the items of a store, with their sizes and last uses.
import Digests
import Glibc
import Layers
import SystemPackage

/// The inventory lists only the names that `StorePlaces` accepts, so other files in the store's directories are never
/// deleted.
struct StoreInventory {
    let store: Store
    /// The layers that a step's record names; nil when it is of no use.
    let layersOfStep: @Sendable ([UInt8]) -> [BlobDigest]?
    let kinds: Set<ItemKind>
    var countsInodes = false
    /// A node serves the layers that it has, and the files of a fetched layer seldom give its tar again.
    var layersNeedBlobs = false

    private var places: StorePlaces { StorePlaces(root: store.root) }

    /// Steps are listed before layers. A step is written after its layer, so the layer of every listed step is listed
    /// too.
    func items() throws -> [StoredItem] {
        var items = try list(.step, step)
        items += try list(.flattened, flattened)
        items += try list(.partial, file)
        items += try list(.blob, file)
        items += try list(.layer, layer)
        items += listCopies(.context) { file($0, $1) ?? tree($0, $1) } + listCopies(.clone, tree)
        // The size of a cache is known only by a walk through it.
        if kinds.contains(.cache) { items += try list(.cache, tree) }
        store.treeUsages.keep(only: items)
        return items
    }

    private func list(_ kind: ItemKind, _ item: (ItemName, FilePath) -> StoredItem?) throws -> [StoredItem] {
        guard let folder = places.folder(of: kind), Disk.isDirectory(folder) else { return [] }
        return try Directory(folder).names().compactMap { name in
            guard let text = String(validating: name, as: UTF8.self) else { return nil }
            let name = ItemName(kind, text)
            guard let path = places.path(of: name) else { return nil }
            return item(name, path)
        }
    }

    private func listCopies(_ kind: ItemKind, _ item: (ItemName, FilePath) -> StoredItem?) -> [StoredItem] {
        InputCopies(store).candidates(of: kind).compactMap { name in places.path(of: name).flatMap { item(name, $0) } }
    }

    private func file(_ name: ItemName, _ path: FilePath) -> StoredItem? {
        guard let status = Disk.status(path), Disk.isRegular(status) else { return nil }
        let needs = name.kind == .context ? ListSegments(of: store.layers).needs(of: name) : []
        return StoredItem(name, byteCount: Disk.storedBytes(status), lastUse: Disk.modified(status), needs: needs)
    }

    private func step(_ name: ItemName, _ path: FilePath) -> StoredItem? {
        guard let file = file(name, path) else { return nil }
        let record = store.steps.record.unnoted.read(path)
        let layers = record.flatMap(layersOfStep) ?? []
        return StoredItem(name, byteCount: file.byteCount, lastUse: file.lastUse, needs: layers.map(ItemName.layer))
    }

    private func layer(_ name: ItemName, _ path: FilePath) -> StoredItem? {
        guard let status = Disk.status(path), Disk.isDirectory(status), let diffID = BlobDigest(hex: name.text) else {
            return nil
        }
        let used = Disk.modified(path.appending(LayerDirectory.recordName)) ?? Disk.modified(status)
        let blobs = store.layers.packedBlobs(of: diffID).map { ItemName(.blob, $0.digest.hex) }
        guard blobs.isEmpty else { return StoredItem(name, byteCount: 0, lastUse: used, needs: blobs) }
        let record = store.layers.record(of: diffID)
        let needs = layersNeedBlobs ? (record?.blobs ?? []).map { ItemName.blob($0.digest) } : []
        var item = StoredItem(name, byteCount: record?.byteCount ?? 0, lastUse: used, needs: needs)
        if let parts = ListedLayer(diffID, in: store.layers)?.needs {
            let usage = store.treeUsages.usage(of: name, at: path, version: Disk.lastWrite(path) ?? 0)
            item = StoredItem(name, byteCount: usage.bytes, lastUse: used, needs: needs + parts)
            item.inodeCount = usage.inodes
        } else if countsInodes {
            item.inodeCount = store.treeUsages.usage(of: name, at: path).inodes
        }
        return item
    }

    /// A flattened chain counts as 0 bytes: its files are hard links to those of its layers, and its directories are
    /// small.
    private func flattened(_ name: ItemName, _ path: FilePath) -> StoredItem? {
        guard Disk.isDirectory(path), let used = Disk.modified(path.appending(FlatLayers.bootName)) else { return nil }
        let parts = try? Disk.read(path.appending(FlatLayers.partsName), atMost: FlatLayers.partsBytesMax)
        let layers = String(decoding: parts ?? [], as: UTF8.self).split(separator: "\n")
        return StoredItem(
            name, byteCount: 0, lastUse: used, needs: layers.map { ItemName(.layer, String($0)) })
    }

    private func tree(_ name: ItemName, _ path: FilePath) -> StoredItem? {
        guard let status = Disk.status(path), Disk.isDirectory(status) else { return nil }
        let used = places.marker(of: name).flatMap(Disk.modified) ?? 0
        // The marker of a cache, a mirror or a clone is touched whenever a use of it ends.
        let version = places.marker(of: name).flatMap(Disk.lastWrite) ?? 0
        let usage = store.treeUsages.usage(of: name, at: path, version: version)
        var item = StoredItem(name, byteCount: usage.bytes, lastUse: max(used, Disk.modified(status)))
        item.inodeCount = usage.inodes
        return item
    }
}
