// Brings the items in the index up to date with the events and claims of a store.
import SQLite

/// The work is proportional to what has changed. Files are read outside of transactions, and a row that was used
/// meanwhile is looked at again. Only the holder of the store's cleaning lock may make an update.
struct IndexUpdate {
    /// So many events stay for so long after they were applied, for a `StoreWatch` that has not read them yet.
    private static let keptEventCount: Int64 = 16_384
    private static let keptEventSeconds: Int64 = 10
    /// Without a cleaner, a process that ends applies some events once so many wait.
    private static let backlogMax: Int64 = 1 << 18
    private static let backlogBatches = 8

    let items: IndexedItems
    let events: EventLog
    let probe: ItemProbe

    /// Applies all events, and reads what the changed items need.
    ///
    /// - Returns: the turn of the last event.
    @discardableResult
    func updateNeeds(_ checkpoint: () throws -> Void) throws -> Int64 {
        try events.flush()
        let last = try items.read { try EventLog.lastTurn(in: $0.database) }
        var applied = try items.read { try Self.appliedTurn(in: $0.database) }
        while applied < last {
            let next = try items.write(Self.applyEvents)
            if next <= applied { try items.discard(because: "its events are out of order") }
            applied = next
        }
        try visit(.unread, checkpoint, probe.needs) { item, needs, rows in
            try rows.setNeeds(needs, of: item)
            try rows.setState(.unmeasured, of: item.id)
        }
        return last
    }

    /// Measures the items that have changed. Their needs must be up to date.
    func updateSizes(_ checkpoint: () throws -> Void) throws {
        try visit(.unmeasured, checkpoint, measure) { item, found, rows in
            guard let found else {
                try rows.remove(item)
                return
            }
            try rows.setUsage(found.usage, of: item, version: found.version, state: .measured)
            try rows.raiseUse(of: item.id, turn: UseTurn.imported(time: found.time, id: item.id), time: found.time)
        }
    }

    private func measure(_ item: StoredItem) throws -> ItemProbe.Measurement? {
        try probe.measure(item) {
            try items.read { try $0.database.integer("SELECT version FROM items WHERE id = ?", .integer(item.id)) }
        }
    }

    /// - Parameter look: reads the disk.
    private func visit<Found>(
        _ state: ItemRows.State, _ checkpoint: () throws -> Void, _ look: (StoredItem) throws -> Found,
        _ record: (StoredItem, Found, ItemRows) throws -> Void
    ) throws {
        var previous: [StoredItem] = []
        while case let page = try items.read({ try $0.next(in: state) }), !page.isEmpty {
            if page == previous { try items.discard(because: "\(page[0].name) cannot be found by its name") }
            previous = page
            // An item that needs many others gets a transaction of its own.
            let length = state == .unread ? 8 : page.count
            for start in stride(from: 0, to: page.count, by: length) {
                let found = try page[start...].prefix(length).map { item in
                    try checkpoint()
                    return (item, try look(item))
                }
                try items.write { rows in
                    for (item, found) in found {
                        guard let row = try rows.find(item.name), row.turn == item.turn else { continue }
                        try record(row, found, rows)
                    }
                }
            }
        }
    }

    /// Makes sure that the index knows what these items need. A process pins an item before it writes its events.
    func include(pinned names: some Sequence<ItemName>) throws {
        let names = names.filter { $0.kind != .blob && !$0.kind.isClaim }
        if !names.isEmpty { try items.write { rows in for name in names { try rows.add(name) } } }
    }

    /// Makes these the only claims in the index. A claim takes its place in the order from the first item that it needs.
    func replaceClaims(by claims: [StoredItem]) throws {
        for start in stride(from: 0, to: claims.count, by: 64) {
            try items.write { rows in
                for claim in claims[start...].prefix(64) {
                    let turn = try claim.needs.first.flatMap(rows.find)?.turn ?? UseTurn.none
                    let known = try rows.find(claim.name)
                    if known?.turn != turn || known?.lastUse != claim.lastUse || known?.isAbsent == true {
                        try rows.use(claim.name, turn: turn, time: claim.lastUse, isChanged: false)
                    }
                    if let row = try rows.find(claim.name) { try rows.setNeeds(claim.needs, of: row) }
                }
            }
        }
        let names = Set(claims.map(\.name))
        try items.write { rows in
            for row in try rows.select("WHERE kind IN ('image', 'memory')") where !names.contains(row.name) {
                try rows.remove(row)
            }
            for row in try rows.select("WHERE kind IN ('image', 'memory') AND state != 0")
            where names.contains(row.name) {
                try rows.setState(.measured, of: row.id)
            }
        }
    }

    /// Keeps the events of a store that nobody cleans from growing without limit.
    static func shortenBacklog(of index: StoreIndex) throws {
        guard try index.read({ try EventLog.lastTurn(in: $0) &- appliedTurn(in: $0) }) > backlogMax else { return }
        for _ in 0..<backlogBatches { _ = try index.write { try applyEvents(ItemRows(database: $0)) } }
    }

    /// The last applied event stays, because the next turn follows from it.
    static func dropOldEvents(of index: StoreIndex, now: Int64) throws {
        try index.write {
            try $0.run(
                """
                DELETE FROM events WHERE turn < (
                    SELECT min(applied, coalesce((SELECT min(turn) FROM events WHERE time >= ?), applied)) FROM progress)
                """, .integer(now - keptEventSeconds))
        }
    }

    private static func appliedTurn(in database: Database) throws -> Int64 {
        try database.integer("SELECT applied FROM progress") ?? .max
    }

    /// Applies one batch, and returns the turn of the last event that has been applied.
    private static func applyEvents(_ rows: ItemRows) throws -> Int64 {
        let batch = try EventLog.entries(after: appliedTurn(in: rows.database), in: rows.database)
        guard let last = batch.last?.turn else { return try appliedTurn(in: rows.database) }
        for case (let turn, let entry?) in batch where entry.event != .evicted && !entry.name.kind.isClaim {
            let isChanged = entry.event == .changed || entry.name.kind.changesWithUse
            try rows.use(entry.name, turn: turn, time: entry.time, isChanged: isChanged)
        }
        try rows.database.run("UPDATE progress SET applied = ?", .integer(last))
        try rows.database.run("DELETE FROM events WHERE turn <= ?", .integer(last &- keptEventCount))
        return last
    }
}
