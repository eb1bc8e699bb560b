// A table of what can be looked up again, whose size does not depend on how long the process runs.

/// Two generations: when the newer one is full the older one is dropped. At least the last `capacity / 2` keys that were set
/// are kept.
package struct BoundedCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let generationMax: Int
    private var newer: [Key: Value] = [:]
    private var older: [Key: Value] = [:]

    package init(capacity: Int) { generationMax = max(capacity / 2, 1) }

    package var count: Int { newer.count + older.count }

    /// In no order.
    package var entries: [(key: Key, value: Value)] { Array(older) + newer }

    package mutating func removeValue(forKey key: Key) -> Value? {
        newer.removeValue(forKey: key) ?? older.removeValue(forKey: key)
    }

    package subscript(key: Key) -> Value? {
        get { newer[key] ?? older[key] }
        set {
            older[key] = nil
            if newValue != nil, newer.count >= generationMax, newer[key] == nil { (older, newer) = (newer, [:]) }
            newer[key] = newValue
        }
    }
}
