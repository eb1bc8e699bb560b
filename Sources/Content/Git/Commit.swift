// A commit as far as builds need it: its tree, its parents, and when it was written.
package import FileTrees
import GoCompat

package struct Commit: Sendable, Equatable {
    package let id: ObjectID
    package let tree: ObjectID
    package let parents: [ObjectID]
    /// The author's time, which is the one that werf shows.
    package let time: CommitTime
    /// The committer's time in Unix seconds, which is the one that BuildKit takes.
    package let committedAt: Int64

    /// `committedAt` as RFC 3339, in UTC.
    package var committedAtText: String {
        let (day, clock) = CommitTime.dayAndClock(committedAt)
        return "\(day)T\(clock)Z"
    }

    /// Nil when `bytes` are no commit object.
    package init?(id: ObjectID, bytes: [UInt8]) {
        var tree: ObjectID?
        var parents: [ObjectID] = []
        var time: CommitTime?
        var committed: CommitTime?
        for line in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            if line.isEmpty { break }
            if line.starts(with: "tree ".utf8) { tree = ObjectID(hex: line.dropFirst(5)) }
            if line.starts(with: "parent ".utf8), let parent = ObjectID(hex: line.dropFirst(7)) {
                parents.append(parent)
            }
            if line.starts(with: "author ".utf8) { time = CommitTime(authorLine: line) }
            if line.starts(with: "committer ".utf8) { committed = CommitTime(authorLine: line) }
        }
        guard let tree, let time else { return nil }
        self.id = id
        self.tree = tree
        self.parents = parents
        self.time = time
        committedAt = (committed ?? time).seconds
    }
}

/// A moment and the offset from UTC at which it was written down.
package struct CommitTime: Sendable, Equatable {
    /// Unix time in seconds.
    package let seconds: Int64
    package let offsetMinutes: Int

    package init(seconds: Int64, offsetMinutes: Int) {
        self.seconds = seconds
        self.offsetMinutes = offsetMinutes
    }

    /// `author NAME <MAIL> SECONDS +HHMM`; the name may hold anything.
    init?(authorLine line: ArraySlice<UInt8>) {
        let words = String(decoding: line, as: UTF8.self).split(separator: " ")
        guard words.count >= 3, let seconds = Int64(words[words.count - 2]),
            let zone = words.last, zone.utf8.count == 5, let value = Int(zone)
        else { return nil }
        self.init(seconds: seconds, offsetMinutes: value / 100 * 60 + value % 100)
    }

    /// As Go prints a time in an unnamed zone: `2025-04-02 15:15:45 +0100 +0100`.
    package var human: String {
        let (local, overflow) = seconds.addingReportingOverflow(Int64(offsetMinutes) * 60)
        let (day, clock) = Self.dayAndClock(overflow ? seconds : local)
        let minutes = abs(offsetMinutes)
        let zone = (offsetMinutes < 0 ? "-" : "+") + Self.padded(minutes / 60, 2) + Self.padded(minutes % 60, 2)
        return "\(day) \(clock) \(zone) \(zone)"
    }

    fileprivate static func dayAndClock(_ seconds: Int64) -> (day: String, clock: String) {
        let (days, second) = CivilDate.divided(Int(seconds), by: 86_400)
        let date = CivilDate(daysSince1970: days)
        let day = [padded(date.year, 4), padded(date.month, 2), padded(date.day, 2)].joined(separator: "-")
        return (day, [second / 3_600, second / 60 % 60, second % 60].map { padded($0, 2) }.joined(separator: ":"))
    }

    private static func padded(_ value: Int, _ width: Int) -> String {
        let digits = String(value)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}
