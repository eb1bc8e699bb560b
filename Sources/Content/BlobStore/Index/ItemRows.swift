// Changes the rows of items in the index, and keeps their totals and counts of referrers in step.
import SQLite

/// The rows say what the last measurement found. All calls belong in a transaction.
struct ItemRows {
    enum State: Int64 {
        /// The item is not in the store. Its row stays as long as another item needs it.
        case absent = -1
        case measured
        /// Its size must be measured.
        case unmeasured
        /// What it needs must be read, and then its size measured.
        case unread

        /// A blob needs nothing.
        init(changed kind: ItemKind) { self = kind == .blob ? .unmeasured : .unread }

        var value: SQLValue { .integer(rawValue) }
    }

    /// The number of rows that one statement returns or one transaction changes, so that others get their turn.
    static let pageCount = 1_024
    private static let columns = "items.id, kind, name, bytes, inodes, turn, time, referrers, state"

    let database: Database

    // MARK: Reading

    /// - Parameter clause: follows `FROM items`.
    func select(_ clause: String, _ arguments: SQLValue...) throws -> [StoredItem] {
        try database.rows("SELECT \(Self.columns) FROM items \(clause)", arguments, as: Self.item).compactMap(\.self)
    }

    private static func item(_ row: SQLRow) -> StoredItem? {
        guard let kind = ItemKind(rawValue: row.text(1)) else { return nil }
        var item = StoredItem(ItemName(kind, row.text(2)), byteCount: row.count(3), lastUse: row.count(6))
        item.id = row.integer(0)
        item.inodeCount = row.count(4)
        item.turn = row.integer(5)
        item.referrerCount = row.count(7)
        item.isAbsent = row.integer(8) == State.absent.rawValue
        return item
    }

    func find(_ name: ItemName) throws -> StoredItem? {
        try select("WHERE kind = ? AND name = ?", .text(name.kind.rawValue), .text(name.text)).first
    }

    func needs(of id: Int64) throws -> [StoredItem] {
        try select("JOIN needs ON items.id = needed WHERE item = ?", .integer(id))
    }

    /// The partial index of states applies only to a query that repeats its condition.
    func next(in state: State) throws -> [StoredItem] {
        try select("WHERE state != 0 AND state = ? LIMIT \(Self.pageCount)", state.value)
    }

    // MARK: Changing

    /// Adds a row unless there is one, and has an item that was absent looked for again.
    func add(_ name: ItemName) throws {
        try database.run(
            """
            INSERT INTO items (kind, name, state) VALUES (?, ?, ?)
            ON CONFLICT (kind, name) DO UPDATE SET state = excluded.state WHERE state = -1
            """, .text(name.kind.rawValue), .text(name.text), State(changed: name.kind).value)
    }

    func setState(_ state: State, of id: Int64) throws {
        try database.run("UPDATE items SET state = ? WHERE id = ?", state.value, .integer(id))
    }

    /// Records a use, and adds the row if it is missing.
    func use(_ name: ItemName, turn: Int64, time: Int64, isChanged: Bool) throws {
        try database.run(
            """
            INSERT INTO items (kind, name, state, turn, time) VALUES (?, ?, ?, ?, ?)
            ON CONFLICT (kind, name) DO UPDATE
            SET turn = excluded.turn, time = excluded.time, state = CASE WHEN ? THEN excluded.state ELSE state END
            """, .text(name.kind.rawValue), .text(name.text), State(changed: name.kind).value, .integer(turn),
            .integer(time), .integer(isChanged ? 1 : 0))
    }

    /// Records a use unless a later one is known.
    func raiseUse(of id: Int64, turn: Int64, time: Int64) throws {
        try database.run(
            "UPDATE items SET turn = ?1, time = ?2 WHERE id = ?3 AND turn < ?1", .integer(turn), .integer(time),
            .integer(id))
    }

    /// `item` must be the current row. A use of an attached item counts as one of the items that it needs.
    func setNeeds(_ names: [ItemName], of item: StoredItem) throws {
        var old = Dictionary(try needs(of: item.id).map { ($0.name, $0.id) }) { first, _ in first }
        let isStrong = !item.name.kind.isAttached
        for name in Set(names).sorted() {
            var id = old.removeValue(forKey: name)
            if id == nil {
                try add(name)
                id = try find(name)?.id
                if let id { try link(item.id, to: id, isStrong: isStrong) }
            }
            if let id, !isStrong { try raiseUse(of: id, turn: item.turn, time: item.lastUse) }
        }
        for id in old.values { try unlink(item.id, from: id, isStrong: isStrong) }
    }

    /// `item` must be the current row.
    func setUsage(_ usage: DiskUsage, of item: StoredItem, version: Int64, state: State) throws {
        try database.run(
            "UPDATE items SET bytes = ?, inodes = ?, version = ?, state = ? WHERE id = ?", .integer(usage.bytes),
            .integer(usage.inodes), .integer(version), state.value, .integer(item.id))
        try addToTotal(of: item.name.kind, usage.bytes - item.byteCount, usage.inodes - item.inodeCount)
    }

    /// Deletes the current row `item`, or marks it as absent while others refer to it.
    ///
    /// - Returns: the items that no other item needs any more.
    @discardableResult
    func remove(_ item: StoredItem) throws -> [StoredItem] {
        let isStrong = !item.name.kind.isAttached
        var released: [StoredItem] = []
        for var needed in try needs(of: item.id) {
            try unlink(item.id, from: needed.id, isStrong: isStrong)
            guard isStrong, needed.referrerCount == 1, !needed.isAbsent else { continue }
            needed.referrerCount = 0
            released.append(needed)
        }
        if try database.integer("SELECT 1 FROM needs WHERE needed = ? LIMIT 1", .integer(item.id)) == nil {
            try database.run("DELETE FROM items WHERE id = ?", .integer(item.id))
            try addToTotal(of: item.name.kind, -item.byteCount, -item.inodeCount)
        } else {
            try setUsage(DiskUsage(), of: item, version: 0, state: .absent)
        }
        return released
    }

    private func link(_ id: Int64, to needed: Int64, isStrong: Bool) throws {
        try database.run(
            "INSERT INTO needs VALUES (?, ?, ?)", .integer(id), .integer(needed), .integer(isStrong ? 1 : 0))
        if isStrong { try database.run("UPDATE items SET referrers = referrers + 1 WHERE id = ?", .integer(needed)) }
    }

    private func unlink(_ id: Int64, from needed: Int64, isStrong: Bool) throws {
        try database.run("DELETE FROM needs WHERE item = ? AND needed = ?", .integer(id), .integer(needed))
        if isStrong { try database.run("UPDATE items SET referrers = referrers - 1 WHERE id = ?", .integer(needed)) }
        try database.run(
            "DELETE FROM items WHERE id = ?1 AND state = -1 AND NOT EXISTS (SELECT 1 FROM needs WHERE needed = ?1)",
            .integer(needed))
    }

    private func addToTotal(of kind: ItemKind, _ bytes: Int64, _ inodes: Int64) throws {
        guard bytes != 0 || inodes != 0 else { return }
        try database.run(
            "UPDATE totals SET bytes = bytes + ?, inodes = inodes + ? WHERE kind = ?", .integer(bytes),
            .integer(inodes),
            .text(kind.rawValue))
    }
}

extension SQLRow {
    /// Reads a size, a count or a time. A damaged one is cut to a range in which sums do not overflow.
    func count(_ column: Int32) -> Int64 { min(max(integer(column), 0), 1 << 50) }
}
