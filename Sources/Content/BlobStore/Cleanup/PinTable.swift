// Tracks in memory which items this process has pinned.

/// The table has the leases and holds for one type of key. Most pins repeat an earlier one, and so cost only a lookup
/// here.
struct PinTable<Key: Hashable & Sendable>: Sendable {
    /// When each lease ends, in Unix seconds.
    private(set) var leases: [Key: Int64] = [:]
    /// The number of holders of each key. A key with 0 is still held in the file that other processes read, and may be
    /// dropped from it.
    private(set) var holds: [Key: Int] = [:]

    var count: Int { leases.count + holds.count }
    var lingering: [Key] { holds.filter { $0.value == 0 }.map(\.key) }

    /// Returns the keys whose lease is missing or ends before `end`.
    func unleased(_ keys: [Key], until end: Int64) -> [Key] { keys.filter { leases[$0, default: 0] < end } }

    mutating func lease(_ keys: [Key], until end: Int64) { for key in keys { leases[key] = end } }

    mutating func forgetLeases(endedAt now: Int64) { leases = leases.filter { $0.value > now } }

    mutating func forgetLeases(_ keys: [Key]) { for key in keys where holds[key] == nil { leases[key] = nil } }

    /// Returns the keys whose hold is not yet in the file that other processes read.
    func unheld(_ keys: [Key]) -> [Key] { Array(Set(keys.filter { holds[$0] == nil })) }

    mutating func hold(_ keys: [Key]) { for key in keys { holds[key, default: 0] += 1 } }

    mutating func release(_ keys: [Key]) { for key in keys { holds[key, default: 1] -= 1 } }

    mutating func dropLingering() { holds = holds.filter { $0.value > 0 } }
}
