// Defines the tags through which builds and a running cleanup coordinate (Publishing.md#builds-during-a-cleanup).

/// The ID identifies one run of `weft cleanup`. It holds the run's start, so anybody can tell when the run has expired.
package struct CleanupID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Unix milliseconds, by the clock of the cleanup's host.
    let start: Int64
    private let nonce: String

    /// Milliseconds after its start for which a run may delete.
    package static let deletionTimeMax: Int64 = 12 * 3_600_000
    /// Milliseconds after its start for which its tags count. The difference allows for clock skew.
    static let lifetime: Int64 = 20 * 3_600_000

    /// - Parameter nonce: random; its first letters and digits are used.
    package init(start: Int64, nonce: String) {
        self.start = start
        self.nonce = CleanupTag.word(nonce)
    }

    func isExpired(at now: Int64) -> Bool { start < now - Self.lifetime }

    package var description: String { "\(start)-\(nonce)" }

    package static func < (left: Self, right: Self) -> Bool { (left.start, left.nonce) < (right.start, right.nonce) }
}

/// This is one tag of the protocol. Each belongs to one run, and counts only until that run is done or has expired.
package struct CleanupTag: Hashable, Sendable, CustomStringConvertible {
    enum Kind: Hashable {
        /// The run has begun, and builds must pin their stages.
        case run
        /// Stages that the run may delete.
        case mark(Int)
        /// Marked stages that it keeps after all.
        case spare(Int)
        /// Stages of one build, which wrote the tag.
        case pin(String)
        /// The run has ended, and could not delete its tags.
        case done
    }

    /// Sorts before every stage tag: a listing in pages must read a run's tags before the stages that it deletes.
    package static let prefix = "0-weft-cleanup-"
    /// In one tag's label, which stays under 150 KB.
    static let stagesMax = 2_000
    private static let wordLength = 12

    let run: CleanupID
    let kind: Kind

    init(_ run: CleanupID, _ kind: Kind) {
        self.run = run
        self.kind = kind
    }

    package init?(_ tag: String) {
        guard tag.utf8.starts(with: Self.prefix.utf8) else { return nil }
        let words = tag.dropFirst(Self.prefix.count).split(separator: "-").map(String.init)
        guard words.count >= 2, let start = Int64(words[0]) else { return nil }
        run = CleanupID(start: start, nonce: words[1])
        switch (words.count, words.dropFirst(2).first, words.last.flatMap { Int($0) }) {
        case (2, _, _): kind = .run
        case (3, "done", _): kind = .done
        case (4, "mark", let part?): kind = .mark(part)
        case (4, "spare", let part?): kind = .spare(part)
        case (4, "pin", _): kind = .pin(words[3])
        default: return nil
        }
        guard description == tag else { return nil }
    }

    package var description: String {
        let suffix =
            switch kind {
            case .run: ""
            case .mark(let part): "-mark-\(part)"
            case .spare(let part): "-spare-\(part)"
            case .pin(let nonce): "-pin-\(nonce)"
            case .done: "-done"
            }
        return Self.prefix + run.description + suffix
    }

    static func word(_ nonce: String) -> String {
        String(nonce.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }.prefix(wordLength))
    }

    /// Sorted, and split into the contents of single tags.
    static func parts(of stages: Set<String>) -> [[String]] {
        let sorted = stages.sorted()
        return stride(from: 0, to: sorted.count, by: stagesMax).map { Array(sorted[$0...].prefix(stagesMax)) }
    }

    /// The tags of the runs that may still delete.
    static func active(among names: [String], at now: Int64) -> [CleanupTag] {
        let tags = names.compactMap(CleanupTag.init)
        let ended = Set(tags.filter { $0.kind == .done }.map(\.run))
        return tags.filter { !ended.contains($0.run) && !$0.run.isExpired(at: now) }
    }
}
