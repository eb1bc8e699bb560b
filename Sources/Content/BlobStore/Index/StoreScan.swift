// Compares the index with the store's directories, to find the items that came or went without an event.
import Linux
import SQLite
import SystemPackage

/// A scan adds rows and marks them, and an `IndexUpdate` then measures those. It holds one page of names at a time.
struct StoreScan {
    /// Other programs change a store without events, so it is scanned again after this many seconds.
    private static let intervalSeconds: Int64 = 24 * 60 * 60
    /// These items are few, and grow without events.
    private static let growing: [ItemKind] = [.partial, .cache, .clone]
    /// The entries of the store's root that hold items or temporary files.
    private static let itemDirectories = Set(
        ["blobs", "layers", "partial", "caches", "run", "trash", IndexFile.directoryName] + InputCopies.directoryNames)

    let store: Store
    let items: IndexedItems

    private var places: StorePlaces { StorePlaces(root: store.root) }

    /// Scans the whole store if that is `wanted` or due, and otherwise only the items that grow.
    ///
    /// - Parameter lossMark: is the value of the `LossMark` from before this call.
    func run(wanted: Bool, lossMark: Int64?, now: Int64, _ checkpoint: () throws -> Void) throws {
        let mark = "\(Boot.current) \(lossMark ?? 0)"
        let last = try items.read {
            try $0.database.rows("SELECT scan_mark, scan_time FROM progress") { ($0.text(0), $0.count(1)) }.first
        }
        let isCurrent = last?.0 == mark && abs(now - (last?.1 ?? 0)) < Self.intervalSeconds
        guard wanted || !isCurrent else {
            for kind in Self.growing { try scan(kind, checkpoint) }
            return try add(InputCopies(store).sentFiles)
        }
        for kind in [.blob, .layer, .flattened, .context] + Self.growing { try scan(kind, checkpoint) }
        let others = Disk.entries(of: store.root).filter {
            !Self.itemDirectories.contains($0.lastComponent?.string ?? "")
        }
        let bytes = others.reduce(0) { $0 + DiskUsage(of: $1).bytes }
        try items.write {
            try $0.database.run(
                "UPDATE progress SET scan_mark = ?, scan_time = ?, other_bytes = ?",
                .text(mark), .integer(now), .integer(bytes))
        }
    }

    /// The disk space of all that is no item: the index, the directories of items, and what the last scan found beside
    /// them.
    func overheadBytes(stepBytes: Int64) throws -> Int64 {
        let known = try items.read {
            try $0.database.integer(
                "SELECT other_bytes + (page_count - freelist_count) * page_size "
                    + "FROM progress, pragma_page_count, pragma_freelist_count, pragma_page_size")
        }
        let directories = [ItemKind.blob, .layer].compactMap(places.folder).compactMap(Disk.status)
        return max(0, min(max(known ?? 0, 0), Disk.countMax) - stepBytes)
            + directories.reduce(0) { $0 + Disk.storedBytes($1) }
    }

    private func scan(_ kind: ItemKind, _ checkpoint: () throws -> Void) throws {
        var found: Int64 = 0
        try places.list(kind) { names in
            try checkpoint()
            found += Int64(names.count)
            try add(names)
        }
        let kindValue = SQLValue.text(kind.rawValue)
        // Blobs never change, so they are measured again only if some have gone.
        if kind == .blob {
            let count = try items.read {
                try $0.database.integer(
                    """
                    SELECT (SELECT count(*) FROM items WHERE kind = ?1)
                        - (SELECT count(*) FROM items INDEXED BY unsettled_items
                            WHERE state != 0 AND state = -1 AND kind = ?1)
                    """, kindValue)
            }
            if count == found { return }
        }
        var last = ""
        while case let page = try items.read({
            try $0.select(
                "WHERE kind = ? AND name > ? ORDER BY name LIMIT \(ItemRows.pageCount)", kindValue, .text(last))
        }), let end = page.last, end.name.text > last {
            let changed = page.filter { !$0.isAbsent && (kind != .blob || places.status(of: $0.name) == nil) }
            try items.write { rows in for item in changed { try rows.setState(.init(changed: kind), of: item.id) } }
            last = end.name.text
        }
    }

    private func add(_ names: [ItemName]) throws {
        if !names.isEmpty { try items.write { rows in for name in names.sorted() { try rows.add(name) } } }
    }
}
