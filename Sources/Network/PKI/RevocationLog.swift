// The last change to each name and serial number, so that revocation lists can be merged in any order.

/// A last-writer-wins set, ordered by the numbers of the signed lists. A list that merely lacks an entry does not lift it:
/// the CA may have been restored from a backup. Two kinds of comment, which older programs skip, carry what that needs:
///
///     # lifted name ann NUMBER      a tombstone, written by `--undo` in list NUMBER
///     # merges NUMBER FLOOR         list NUMBER is merged with all lists from FLOOR on
///
/// Older programs lift by omission. Their lists have no `merges` line with their own number, and replace all before them.
struct RevocationLog: Equatable, Sendable {
    struct Change: Equatable, Sendable {
        let number: Int64
        /// Nil for a tombstone.
        let reason: String?

        /// A revocation wins a tie: its reason is never empty.
        func later(_ other: Change) -> Change {
            (number, reason ?? "") < (other.number, other.reason ?? "") ? other : self
        }
    }

    private static let lifted = "# lifted "
    private static let merges = "# merges "

    /// By the keys of `DenyList.entries`.
    var changes: [String: Change] = [:]
    private var floor: Int64 = 0

    init() {}

    init(_ list: DenyList, text: String, number: Int64) {
        floor = number
        for line in text.split(separator: "\n") where Self.isMetadata(line) {
            let words = line.split(separator: " ")
            guard let last = words.last.flatMap({ Int64($0) }), last <= number else { continue }
            if line.hasPrefix(Self.merges), words.count == 4, Int64(words[2]) == number { floor = last }
            if line.hasPrefix(Self.lifted), words.count == 5 {
                changes["\(words[2]) \(words[3])"] = Change(number: last, reason: nil)
            }
        }
        for (key, reason) in list.entries { changes[key] = Change(number: number, reason: reason) }
    }

    init(merging logs: [RevocationLog]) {
        let floor = logs.map(\.floor).max() ?? 0
        self.floor = floor
        for log in logs { changes.merge(log.changes.filter { $0.value.number >= floor }) { $0.later($1) } }
    }

    static func isMetadata(_ line: Substring) -> Bool { line.hasPrefix(lifted) || line.hasPrefix(merges) }

    var revoked: [String: String] { changes.compactMapValues(\.reason) }

    /// The comments of list `number`.
    func metadata(number: Int64) -> String {
        changes.filter { $0.value.reason == nil }.map { "\(Self.lifted)\($0.key) \($0.value.number)\n" }.sorted()
            .joined()
            + "\(Self.merges)\(number) \(floor)\n"
    }
}
