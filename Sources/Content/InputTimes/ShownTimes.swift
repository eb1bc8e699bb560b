// Decides which time a step with cache mounts sees for each of its inputs.
import GoCompat
package import Linux

/// An input keeps its own time if that is past its limits in all mounts. Otherwise it gets the time that it was shown last,
/// or the first second after its limits. With declared inputs, the time that it was shown last comes first.
package struct ShownTimes: Equatable, Sendable {
    private struct Inode: Hashable {
        let source: Int
        let position: Int
        let number: UInt64
    }

    /// By entry of the tree.
    package private(set) var times: [FileTime] = []
    /// Nanoseconds, at most a second, until these times are no longer in the future. Outputs that are older than their source
    /// would be built again.
    package private(set) var wait: Int64 = 0
    /// The number of files that are shown as new although they would have had another time.
    package private(set) var renewedCount = 0
    package private(set) var cause: RenewalCause?

    package init(_ tree: InputTree, of step: InputStep, for mounts: [InputComparison], now: FileTime) {
        // By entry, the second of its new time.
        var renewed: [Int: Int64] = [:]
        for (index, entry) in tree.entries.enumerated() {
            var limit = InputComparison.Limit()
            var recorded: FileTime?
            for mount in mounts {
                limit.raise(to: mount.limits[index])
                // A time from a host whose clock is ahead counts as none.
                if let time = mount.recorded[index], time.seconds <= now.seconds + 1 {
                    recorded = max(recorded ?? time, time)
                }
            }
            let (preferred, other) = Self.choices(for: entry, recorded: recorded, limit, step, now: now)
            let time =
                preferred.flatMap { $0.seconds > limit.second ? $0 : nil }
                ?? other.flatMap { $0.seconds > limit.second ? $0 : nil }
            times.append(time ?? entry.file.modified)
            if time == nil { renewed[index] = limit.second + 1 }
            guard let preferred, preferred != time, !entry.file.isDirectory else { continue }
            renewedCount += 1
            if cause == nil || cause == .earlierRun { cause = limit.cause }
        }
        order(renewed, of: tree)
        joinHardLinks(of: tree)
        let latest = times.filter { $0 > now && $0.seconds <= now.seconds + 1 }.max()
        wait = latest.map { $0.unixNanoseconds - now.unixNanoseconds } ?? 0
    }

    /// Returns the times that the entry may keep, the better one first.
    private static func choices(
        for entry: InputTree.Entry, recorded: FileTime?, _ limit: InputComparison.Limit, _ step: InputStep,
        now: FileTime
    ) -> (FileTime?, FileTime?) {
        let own = entry.file.modified
        guard !step.declared.isEmpty, recorded != own, entry.isOfContext || step.declared.matches(entry.file.path)
        else {
            return (own, recorded)
        }
        // A context's times are rounded up to a second. An earlier new time saves the wait for that second.
        return (recorded, own > now && limit.second > StepRuns.never ? nil : own)
    }

    /// Gives new times the order of the inputs' own, so that a generated file stays later than its source.
    private mutating func order(_ renewed: [Int: Int64], of tree: InputTree) {
        var renewed = renewed
        let seconds = Set(renewed.values)
        for (index, time) in times.enumerated()
        where tree.entries[index].isOfContext && time.nanoseconds == 0 && seconds.contains(time.seconds) {
            renewed[index] = renewed[index] ?? time.seconds
        }
        let own = Set(renewed.keys.map { tree.entries[$0].file.modified }).sorted()
        let ranks = Dictionary(uniqueKeysWithValues: zip(own, Int64(0)...))
        for (index, second) in renewed {
            times[index] = FileTime(seconds: second, nanoseconds: ranks[tree.entries[index].file.modified, default: 0])
        }
    }

    /// The names of one file have one time.
    private mutating func joinHardLinks(of tree: InputTree) {
        for names in Self.hardLinks(among: Array(tree.entries.indices), of: tree) {
            let latest = names.map { times[$0] }.max()
            for index in names { times[index] = latest ?? times[index] }
        }
    }

    /// Groups those of the entries that have several names by their file.
    package static func hardLinks(among indices: [Int], of tree: InputTree) -> [[Int]] {
        let inodes = Dictionary(grouping: indices.filter { tree.entries[$0].file.inode != 0 }) { index in
            let entry = tree.entries[index]
            return Inode(source: entry.source, position: entry.position, number: entry.file.inode)
        }
        return Array(inodes.values)
    }
}
