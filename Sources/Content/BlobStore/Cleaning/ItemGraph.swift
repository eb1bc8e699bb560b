// Defines what a cleaning plan reads of a store's items.

/// An item that is not attached keeps the items that it needs. An attached one does not, and is deleted before them.
protocol ItemGraph {
    func find(_ name: ItemName) throws -> StoredItem?
    func needs(of item: StoredItem) throws -> [StoredItem]
    /// Returns the next of the items without referrers in the order of `StoredItem.precedes`, and none at the end.
    func unneeded(after last: StoredItem?) throws -> [StoredItem]
    func attached(to item: StoredItem) throws -> [StoredItem]
    /// Returns the attached items that need an item which is absent.
    func orphans() throws -> [StoredItem]
    /// Forgets an item without referrers, and returns the items that have none afterwards.
    mutating func remove(_ item: StoredItem) throws -> [StoredItem]
}

/// This graph is another one without the items that a dry run would have deleted.
struct DryRunGraph: ItemGraph {
    private let base: any ItemGraph
    private var removed: Set<Int64> = []
    private var lostReferrers: [Int64: Int64] = [:]

    init(_ base: any ItemGraph) { self.base = base }

    private func current(_ item: StoredItem) -> StoredItem? {
        var item = item
        item.referrerCount -= lostReferrers[item.id, default: 0]
        return removed.contains(item.id) ? nil : item
    }

    func find(_ name: ItemName) throws -> StoredItem? { try base.find(name).flatMap(current) }

    func needs(of item: StoredItem) throws -> [StoredItem] { try base.needs(of: item).compactMap(current) }

    /// The items that lost their referrers in this graph are missing here. A plan has them from `remove`.
    func unneeded(after last: StoredItem?) throws -> [StoredItem] { try base.unneeded(after: last) }

    func attached(to item: StoredItem) throws -> [StoredItem] { try base.attached(to: item).compactMap(current) }

    func orphans() throws -> [StoredItem] { try base.orphans().compactMap(current) }

    mutating func remove(_ item: StoredItem) throws -> [StoredItem] {
        removed.insert(item.id)
        guard !item.name.kind.isAttached else { return [] }
        for needed in try base.needs(of: item) { lostReferrers[needed.id, default: 0] += 1 }
        return try needs(of: item).filter { $0.referrerCount == 0 && !$0.isAbsent }
    }
}
