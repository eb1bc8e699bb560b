// Tracks the items that a cleaner must keep although its plan would delete them.

/// An item is spared if it is pinned at the time of deletion, or if a spared item or a new list segment needs it.
struct SparedItems {
    private let segments: ListSegments
    private var known: Set<ItemName>
    private var pinned: Set<ItemName> = []
    private var needed: Set<ItemName> = []

    /// - Parameter planned: all segments that the plan knows, whether they go or stay.
    init(in store: Store, planned: some Sequence<ItemName>) {
        segments = ListSegments(of: store.layers)
        known = Set(planned)
    }

    func contains(_ name: ItemName) -> Bool { pinned.contains(name) || needed.contains(name) }

    /// Called before each batch of deletions. A segment that is newer than the plan may need what that has.
    mutating func update(pinned: Set<ItemName>) {
        self.pinned = pinned
        for name in segments.items where known.insert(name).inserted { needed.formUnion(segments.needs(of: name)) }
    }

    /// Forgets deleted segments, so that one that appears later under the same name counts as new.
    mutating func noteDeleted(_ names: [ItemName]) { known.subtract(names) }

    /// A plan has each item before those that it needs.
    mutating func add(needsOf items: some Sequence<StoredItem>) { for item in items { needed.formUnion(item.needs) } }
}
