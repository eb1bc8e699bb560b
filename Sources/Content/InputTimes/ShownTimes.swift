// Decides which time a step with cache mounts sees for each of its inputs.
package import Linux

/// An input that a mount knows keeps its recorded time. Any other input is shown as later than everything in that
/// mount.
package struct ShownTimes: Equatable, Sendable {
    /// This describes a cache mount that is not empty.
    package struct Mount: Sendable {
        let inputs: SeenInputs.Comparison
        let newest: FileTime

        /// - Parameter newest: the latest modification time in it.
        package init(_ inputs: SeenInputs.Comparison, newest: FileTime) {
            self.inputs = inputs
            self.newest = newest
        }
    }

    private struct Inode: Hashable {
        let source: Int
        let level: Int
        let number: UInt64
    }

    /// By entry of the tree.
    package private(set) var times: [FileTime]
    /// Nanoseconds, at most a second, until these times are no longer in the future.
    package private(set) var wait: Int64 = 0

    package init(_ tree: InputTree, for mounts: [Mount], now: FileTime) {
        times = tree.entries.map(\.file.modified)
        // New inputs keep their order.
        let ranks = Dictionary(uniqueKeysWithValues: zip(Set(times).sorted(), Int64(0)...))
        // Some tools compare whole seconds. Where they may have outputs to replace, the step waits for the next second.
        let starts = mounts.map { mount in
            mount.inputs.isOutdated || mount.newest.seconds != now.seconds
                ? FileTime(seconds: mount.newest.seconds + 1).unixNanoseconds : mount.newest.unixNanoseconds + 1
        }
        for (index, own) in times.enumerated() {
            let rank = ranks[own, default: 0]
            // A context's times are rounded up, and outputs that are older than their source would be made again next time.
            let actual =
                own > now && own.seconds <= now.seconds + 1
                ? FileTime(unixNanoseconds: now.unixNanoseconds + rank) : own
            // A time from a host whose clock is ahead counts as none.
            let known = mounts.map { $0.inputs.times[index].flatMap { $0.seconds <= now.seconds + 1 ? $0 : nil } }
            let recorded = known.compactMap(\.self).max()
            guard let start = zip(known, starts).filter({ $0.0 == nil }).map(\.1).max() else {
                times[index] = recorded ?? actual
                continue
            }
            let earliest = FileTime(unixNanoseconds: start + rank)
            let wanted = recorded ?? actual
            times[index] = wanted.seconds > earliest.seconds ? wanted : earliest
            if times[index] == earliest, earliest.seconds == now.seconds + 1 {
                wait = max(wait, earliest.unixNanoseconds - now.unixNanoseconds)
            }
        }
        joinHardLinks(of: tree)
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
            return Inode(source: entry.source, level: entry.level, number: entry.file.inode)
        }
        return Array(inodes.values)
    }
}
