// Records in the index which items were used, changed or evicted, and in which order.
import Linux
import SQLite
import Synchronization

/// Builds only append events, which costs one page of the index for many of them. `IndexUpdate` applies them to the
/// items later. Events wait in memory until a step is saved, a build or the process ends, or many have gathered. Those
/// of a killed process are lost, and the next `StoreScan` finds its items.
final class EventLog: Sendable {
    enum Event: Int64 {
        case used
        /// The item was added, changed or removed, which also counts as a use.
        case changed
        /// A cleaner has removed the item and its row.
        case evicted
    }

    struct Entry: Sendable {
        let name: ItemName
        let event: Event
        /// Unix seconds.
        let time: Int64
    }

    private static let batchCount = 4_096
    /// While the index cannot be written, events beyond this number are dropped.
    private static let waitingMax = 64 * batchCount

    private let index: StoreIndex
    private let waiting = Mutex<[Entry]>([])

    init(_ index: StoreIndex) { self.index = index }

    func note(_ event: Event, _ names: some Sequence<ItemName>) {
        let time = UnixTime.seconds
        let entries = names.map { Entry(name: $0, event: event, time: time) }
        let isDue = waiting.withLock { waiting in
            guard waiting.count < Self.waitingMax else {
                index.lossMark.renew()
                return false
            }
            let batches = waiting.count / Self.batchCount
            waiting += entries
            return waiting.count / Self.batchCount > batches
        }
        if isDue { try? flush() }
    }

    func flush() throws {
        if waiting.withLock({ !$0.isEmpty }) { try flush { _ in } }
    }

    /// Writes the waiting events in one transaction with what `body` writes. If that fails, they go on waiting.
    func flush(with body: (Database) throws -> Void) throws {
        var entries: [Entry] = []
        do {
            try index.write { database in
                // They are taken under the index's lock, so that a caller that finds none waiting can rely on the index.
                entries += waiting.withLock { waiting in
                    defer { waiting = [] }
                    return waiting
                }
                for entry in entries { try Self.append(entry, to: database) }
                try body(database)
            }
        } catch {
            waiting.withLock { $0 = entries + $0 }
            throw error
        }
    }

    static func append(_ entry: Entry, to database: Database) throws {
        try database.run(
            "INSERT INTO events (kind, name, event, time) VALUES (?, ?, ?, ?)", .text(entry.name.kind.rawValue),
            .text(entry.name.text), .integer(entry.event.rawValue), .integer(entry.time))
    }

    /// Returns the next events after the turn `start`, with their turns. The entry of an unknown event is nil.
    static func entries(after start: Int64, in database: Database) throws -> [(turn: Int64, entry: Entry?)] {
        try database.rows(
            "SELECT turn, kind, name, event, time FROM events WHERE turn > ? ORDER BY turn LIMIT ?", .integer(start),
            .integer(Int64(batchCount))
        ) { row in
            guard let kind = ItemKind(rawValue: row.text(1)), let event = Event(rawValue: row.integer(3)) else {
                return (row.integer(0), nil)
            }
            return (row.integer(0), Entry(name: ItemName(kind, row.text(2)), event: event, time: row.integer(4)))
        }
    }

    static func lastTurn(in database: Database) throws -> Int64 {
        try database.integer("SELECT max(turn) FROM events") ?? 0
    }
}

/// A turn orders the uses of items without a clock. It is the number of the event that recorded the use.
enum UseTurn {
    /// The turn of an item that was neither used nor measured.
    static let none: Int64 = -(1 << 62)

    /// An item without events is ordered by the time of its file, before all items with events. The ID of its row breaks
    /// ties, because each page of a long run of equal turns would be searched from the run's beginning.
    static func imported(time: Int64, id: Int64 = 0) -> Int64 {
        (min(max(time, 0), 1 << 40) << 20) + (id & 0xf_ffff) - (1 << 61)
    }
}
