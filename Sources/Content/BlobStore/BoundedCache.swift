// Caches values in memory, with a size that does not depend on how long the process runs.

/// The cache has two generations, and drops the older one when the newer one is full. It keeps at least the last
/// `capacity / 2` keys that were set.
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
            if newValue != nil, newer.count >= generationMax, newer[key] == nil {
                older = newer
                newer = [:]
            }
            newer[key] = newValue
        }
    }
}
