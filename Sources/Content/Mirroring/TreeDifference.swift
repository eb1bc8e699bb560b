// Finds the entries of a tree that can stay when the tree is updated to another listing.

/// An entry stays if its parent stays and its name and kind are the same, even if its owner, mode or time differ. A
/// file with several names is always written again.
struct TreeDifference {
    private struct Place: Hashable {
        let parent: Int
        let name: [UInt8]
    }

    let old: TreeListing
    let new: TreeListing
    /// By index in `new`, the index in `old` of the entry that stays. Its owner, mode and time may differ.
    private var kept: [Int?]

    init(old current: TreeListing?, new: TreeListing) {
        let old = current ?? TreeListing(entries: [])
        self.old = old
        self.new = new
        kept = Array(repeating: nil, count: new.entries.count)
        guard current != nil else { return }
        kept[0] = 0
        var places: [Place: Int] = [:]
        for (index, entry) in old.entries.enumerated() { places[Place(parent: entry.parent, name: entry.name)] = index }
        let oldLinked = old.linked
        let newLinked = new.linked
        for (index, entry) in new.entries.enumerated().dropFirst() {
            // Files with several names are always written anew: the set of their names may have changed.
            if case .hardLink = entry.kind { continue }
            guard let parent = kept[entry.parent], let before = places[Place(parent: parent, name: entry.name)],
                old.entries[before].kind == entry.kind, !oldLinked.contains(before), !newLinked.contains(index)
            else { continue }
            kept[index] = before
        }
    }

    func isKept(_ index: Int) -> Bool { kept[index] != nil }

    /// Whether the entry is new, or needs another owner, mode, time or attributes.
    func needsMetadata(_ index: Int) -> Bool {
        guard let before = kept[index].map({ old.entries[$0] }) else { return true }
        let entry = new.entries[index]
        return (before.permissions, before.owner, before.group, before.modified, before.attributes)
            != (entry.permissions, entry.owner, entry.group, entry.modified, entry.attributes)
    }

    /// The topmost entries that go, each with the index of its directory in `new`.
    var removed: [(parent: Int, name: [UInt8])] {
        var successors = [Int?](repeating: nil, count: old.entries.count)
        for case let (index, before?) in kept.enumerated() { successors[before] = index }
        return old.entries.indices.dropFirst().compactMap { index in
            guard successors[index] == nil, let parent = successors[old.entries[index].parent] else { return nil }
            return (parent, old.entries[index].name)
        }
    }
}
