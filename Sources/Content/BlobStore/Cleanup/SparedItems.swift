// The items that a cleaner must keep although its plan has them: what is needed by something that was used since.

struct SparedItems {
    private let segments: ListSegments
    private var pinned: Set<ItemName> = []
    private var needed: Set<ItemName> = []

    init(in store: Store) { segments = ListSegments(of: store.layers) }

    func contains(_ name: ItemName) -> Bool { pinned.contains(name) || needed.contains(name) }

    /// A segment may be newer than the plan, which then does not know what it needs.
    mutating func update(pinned new: Set<ItemName>) {
        for name in new where !pinned.contains(name) { needed.formUnion(segments.needs(of: name)) }
        pinned = new
    }

    /// A plan has each item before those that it needs.
    mutating func add(needsOf items: some Sequence<StoredItem>) { for item in items { needed.formUnion(item.needs) } }
}
