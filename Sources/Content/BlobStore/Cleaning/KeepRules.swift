// Decides which items a cleaning must leave, and why.

/// The rules give an item's own reason to stay. An item also stays while a remaining one needs it.
struct KeepRules: Sendable {
    var target: CleaningTarget
    /// Unix seconds.
    var now: Int64
    /// The roots and the pins at the beginning of the cleaning.
    var kept: [ItemName: KeepReason] = [:]
    /// The last turn at the beginning of the cleaning, and the pins that have come since.
    var lastTurn = Int64.max
    var latePins: Set<ItemName> = []

    func cameIntoUse(_ item: StoredItem) -> Bool {
        kept[item.name] == nil && (item.turn > lastTurn || latePins.contains(item.name))
    }

    func reason(for item: StoredItem) -> KeepReason? {
        if let reason = kept[item.name] { return reason }
        if cameIntoUse(item) { return .pinned }
        let kind = item.name.kind
        guard target.kinds.contains(kind), kind.isAttached || target.only?.contains(item.name) != false else {
            return .unasked
        }
        // A time far in the future is from a clock that has been set back since.
        let recent = kind == .image ? target.recentImageSeconds : target.recentSeconds
        return item.lastUse > now - recent && item.lastUse < now + recent ? .recent : nil
    }

    /// Attributes each item that `kept` holds or needs to the strongest reason for which it stays.
    ///
    /// - Parameter rest: has the bytes of each kind, and loses those that are attributed.
    static func attribute(
        _ kept: [KeepReason: [StoredItem]], in graph: some ItemGraph, rest: inout [ItemKind: Int64]
    ) throws -> [KeepReason: Int64] {
        var bytes: [KeepReason: Int64] = [:]
        var seen: Set<Int64> = []
        for reason in KeepReason.allCases {
            var open = kept[reason] ?? []
            while let item = open.popLast() {
                guard !item.isAbsent, seen.insert(item.id).inserted else { continue }
                bytes[reason, default: 0] += item.byteCount
                rest[item.name.kind, default: 0] -= item.byteCount
                open += try graph.needs(of: item)
            }
        }
        return bytes
    }
}
