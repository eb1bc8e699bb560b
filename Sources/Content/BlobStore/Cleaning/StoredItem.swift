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

    /// A claim has no file. Its owner lists it for each cleaning.
    var isClaim: Bool { self == .memory || self == .image }

    /// Whether a use has the item read and measured again. Blobs and list segments never change, and are too many.
    var changesWithUse: Bool { self != .blob && self != .context }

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
    var inodeCount: Int64 = 0
    /// Unix seconds, by a clock that may have been wrong.
    package internal(set) var lastUse: Int64
    /// The items that must not be deleted while this one stays. Only claims and listed items have them here.
    package internal(set) var needs: [ItemName]
    /// The item's row in the index, and the `UseTurn` of its last use.
    var id: Int64 = 0
    var turn: Int64 = 0
    /// The number of items that need this one and are not attached.
    var referrerCount: Int64 = 0
    var isAbsent = false

    package init(_ name: ItemName, byteCount: Int64, lastUse: Int64, needs: [ItemName] = []) {
        self.name = name
        self.byteCount = byteCount
        self.lastUse = lastUse
        self.needs = needs
    }

    func precedes(_ other: StoredItem) -> Bool { (turn, id) < (other.turn, other.id) }
}

/// The bytes are those of the blocks on the disk.
struct DiskUsage: Hashable, Sendable {
    var bytes: Int64 = 0
    var inodes: Int64 = 0

    static func + (one: Self, other: Self) -> Self {
        Self(bytes: one.bytes + other.bytes, inodes: one.inodes + other.inodes)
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
