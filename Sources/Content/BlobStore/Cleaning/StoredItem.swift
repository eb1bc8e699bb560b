// Describes the contents of a store as the cleaning plan sees them.

/// These are the kinds of items that a store holds. They compare in the order of their declaration.
package enum ItemKind: String, CaseIterable, Comparable, Sendable {
    /// A cached step, which is useless without its layer.
    case step
    /// A chain of layers merged into one directory: hard links, useless without its layers.
    case flattened
    /// Cached facts about a stage in a registry, or an image that others can push again.
    case memory
    case partial
    case blob
    case layer
    /// A cache mount.
    case cache
    /// Files that a caller sent to a server, a `TreeMirror`, one of the `ListSegments`, or a `StoredDownload`.
    case context
    /// A git repository that a Docker build fetched.
    case clone
    /// An image that only this store has.
    case image

    /// An attached item is small and useless without the items that it needs. It is deleted with them, and frees little
    /// space itself.
    var isAttached: Bool { self == .step || self == .flattened || self == .memory }

    package static func < (one: Self, other: Self) -> Bool { one.rank < other.rank }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// A name identifies one item among all items of a store.
package struct ItemName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let kind: ItemKind
    /// Unique within the kind: the hexadecimal digits of a digest, or the name of a file.
    package let text: String

    package init(_ kind: ItemKind, _ text: String) {
        self.kind = kind
        self.text = text
    }

    package var description: String { "\(kind.rawValue) \(text)" }

    package static func < (one: Self, other: Self) -> Bool {
        one.kind == other.kind ? one.text < other.text : one.kind < other.kind
    }
}

/// An item is the unit of deletion. It has a size, a last use, and the items that must stay as long as it does.
package struct StoredItem: Hashable, Sendable {
    package let name: ItemName
    package let byteCount: Int64
    /// Those of a layer are counted only when inodes are scarce.
    var inodeCount: Int64 = 1
    /// Unix seconds.
    package internal(set) var lastUse: Int64
    /// The items that must not be deleted while this one stays.
    package let needs: [ItemName]

    package init(_ name: ItemName, byteCount: Int64, lastUse: Int64, needs: [ItemName] = []) {
        self.name = name
        self.byteCount = byteCount
        self.lastUse = lastUse
        self.needs = needs
    }
}

/// These are the reasons for which an item stays, the strongest first.
package enum KeepReason: String, CaseIterable, Comparable, Sendable {
    /// A process uses it, or counts on it.
    case pinned
    /// It may be the only copy.
    case root
    /// It was used a moment ago, perhaps by a process that has not pinned it yet.
    case recent
    /// Its kind was not asked for.
    case unasked
    /// Deleting it would free too little space to be worth it.
    case small
    /// The target was met without deleting it.
    case unneeded

    package static func < (one: Self, other: Self) -> Bool { one.rank < other.rank }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}
