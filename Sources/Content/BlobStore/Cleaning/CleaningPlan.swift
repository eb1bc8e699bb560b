// Decides which items are deleted from a store, and in which order.

/// A plan takes the least recently used item that no other item needs, one after the other, until its target is met. So
/// it never takes an item that a remaining one needs, and it reads only the items that are older than the last it takes.
struct CleaningPlan<Graph: ItemGraph> {
    private static var candidatesMax: Int { 16 }

    var rules: KeepRules
    private var graph: Graph
    private let total: Int64
    private(set) var freed = DiskUsage()
    /// The number of items that were left because they came into use during the cleaning.
    private(set) var skippedCount = 0

    private var orphans: [StoredItem]
    /// The candidates up to `lastRead`, the next one last.
    private var candidates: [StoredItem] = []
    /// The last item of the graph's pages so far.
    private var lastRead: StoredItem?
    private var hasReadAll = false
    /// The items after `lastRead` whose last referrer was deleted.
    private var released: [StoredItem] = []

    /// - Parameter total: is the bytes of all items.
    init(_ graph: Graph, total: Int64, _ rules: KeepRules) throws {
        self.graph = graph
        self.rules = rules
        self.total = total
        orphans = try graph.orphans()
    }

    /// The bytes that should be freed and were not.
    var shortfall: Int64 { max(0, rules.target.bytesToFree(of: total) - freed.bytes) }

    private var isMet: Bool { rules.target.isMet(total: total, freed: freed) }

    /// Returns the next items to delete, in an order in which nothing refers to an item when it is deleted. The caller
    /// reports each deletion with `noteDeleted`, and stops at an item that it cannot delete. The result is empty after
    /// `candidatesMax` items that stay, so that the caller can let others have their turn, and nil at the end.
    mutating func next() throws -> [StoredItem]? {
        while let orphan = orphans.popLast() {
            if let item = try graph.find(orphan.name), rules.reason(for: item) == nil { return [item] }
        }
        for _ in 0..<Self.candidatesMax {
            guard !isMet || rules.target.ageMax != nil, let candidate = try nextCandidate() else { return nil }
            guard isWanted(candidate), let item = try graph.find(candidate.name), item.referrerCount == 0,
                !item.isAbsent
            else { continue }
            // An item that was used since it became a candidate comes again at its new turn.
            guard item.turn == candidate.turn else { continue }
            let group = try graph.attached(to: item) + [item]
            if group.allSatisfy({ rules.reason(for: $0) == nil }) { return group }
            if group.contains(where: rules.cameIntoUse) { skippedCount += 1 }
        }
        return []
    }

    /// - Parameter wasStored: is false if another program had deleted the item already.
    mutating func noteDeleted(_ item: StoredItem, wasStored: Bool = true) throws {
        if wasStored {
            freed.bytes += item.byteCount
            freed.inodes += item.inodeCount
        }
        let unneeded = try graph.remove(item)
        guard !unneeded.isEmpty else { return }
        released += unneeded.filter { !isRead($0) }
        enqueue(unneeded.filter(isRead))
    }

    private func isWanted(_ item: StoredItem) -> Bool {
        if let age = rules.target.ageMax, item.lastUse < rules.now - age { return true }
        let kind = item.name.kind
        return !isMet && (!kind.isAttached || rules.target.takesAttached && kind != .memory)
    }

    private func isRead(_ item: StoredItem) -> Bool { hasReadAll || lastRead.map { !$0.precedes(item) } ?? false }

    private mutating func enqueue(_ items: some Sequence<StoredItem>) {
        candidates += items
        candidates.sort { $1.precedes($0) }
    }

    private mutating func nextCandidate() throws -> StoredItem? {
        if candidates.isEmpty, !hasReadAll {
            let page = try graph.unneeded(after: lastRead)
            // The pages of a damaged graph could go round in a circle.
            hasReadAll = page.last.map(isRead) ?? true
            lastRead = page.last
            let ids = Set(page.map(\.id))
            enqueue(page + released.filter { isRead($0) && !ids.contains($0.id) })
            released = released.filter { !isRead($0) }
        }
        return candidates.popLast()
    }
}
