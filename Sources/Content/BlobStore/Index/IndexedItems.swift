// Shows the items in the index to a cleaning plan.
import SQLite

/// This is the view of one cleaning. Its calls throw `SessionEnded` once the index may have lost what the cleaning wrote
/// to it, such as the claims of images.
struct IndexedItems: ItemGraph {
    private let index: StoreIndex
    private let session: Int

    init(_ index: StoreIndex) throws {
        self.index = index
        session = try index.session()
    }

    func read<Value: Sendable>(_ body: (ItemRows) throws -> Value) throws -> Value {
        try index.read(in: session) { try body(ItemRows(database: $0)) }
    }

    func write<Value: Sendable>(_ body: (ItemRows) throws -> Value) throws -> Value {
        try index.write(in: session) { try body(ItemRows(database: $0)) }
    }

    func holdingWriteLock<Value>(_ body: () throws -> Value) throws -> Value {
        try index.holdingWriteLock(in: session, body)
    }

    /// Discards an index whose damage SQLite has not noticed, and ends the cleaning's session.
    func discard(because reason: String) throws -> Never {
        try index.discard(because: reason)
        throw StoreIndex.SessionEnded()
    }

    /// The counts of referrers have no checksum, so this compares the count of an item that is about to be deleted.
    func requireUnneeded(_ item: StoredItem) throws {
        let referrer = try read {
            try $0.database.integer(
                "SELECT item FROM needs WHERE needed = ? AND strong != 0 LIMIT 1", .integer(item.id))
        }
        if referrer != nil { try discard(because: "\(item.name) has a wrong count of referrers") }
    }

    func totals() throws -> [ItemKind: DiskUsage] {
        let rows = try read {
            try $0.database.rows("SELECT kind, bytes, inodes FROM totals") {
                (ItemKind(rawValue: $0.text(0)), DiskUsage(bytes: $0.count(1), inodes: $0.count(2)))
            }
        }
        return rows.reduce(into: [:]) { totals, row in if let kind = row.0 { totals[kind] = row.1 } }
    }

    /// Calls `body` for each item that is in the store.
    func forEach(_ body: (StoredItem) throws -> Void) throws {
        var last: Int64 = 0
        while case let page = try read({
            try $0.select("WHERE id > ? ORDER BY id LIMIT \(ItemRows.pageCount)", .integer(last))
        }), let end = page.last, end.id > last {
            for item in page where !item.isAbsent { try body(item) }
            last = end.id
        }
    }

    func find(_ name: ItemName) throws -> StoredItem? { try read { try $0.find(name) } }

    func needs(of item: StoredItem) throws -> [StoredItem] {
        item.name.kind == .blob ? [] : try read { try $0.needs(of: item.id) }
    }

    func unneeded(after last: StoredItem?) throws -> [StoredItem] {
        try read {
            try $0.select(
                "WHERE referrers = 0 AND (turn, id) > (?, ?) ORDER BY turn, id LIMIT \(ItemRows.pageCount)",
                .integer(last?.turn ?? .min), .integer(last?.id ?? 0))
        }
    }

    func attached(to item: StoredItem) throws -> [StoredItem] {
        try read { try $0.select("JOIN needs ON items.id = item WHERE needed = ? AND strong = 0", .integer(item.id)) }
    }

    func orphans() throws -> [StoredItem] {
        try read {
            try $0.select(
                """
                WHERE id IN (
                    SELECT item FROM items CROSS JOIN needs ON needed = id AND strong = 0 WHERE state != 0 AND state = -1)
                """)
        }
    }

    func remove(_ item: StoredItem) throws -> [StoredItem] {
        try write { rows in
            if item.name.kind == .step { try StepRecords.delete(item.name.text, from: rows.database) }
            return try rows.find(item.name).map(rows.remove) ?? []
        }
    }
}
