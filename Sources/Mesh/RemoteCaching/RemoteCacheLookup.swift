// Tells what a remote cache has under some keys, and what a writer has to add to that.
import Digests
import Stages

/// This is the result of one lookup. Its `entries` have passed the trust policy, but the other entries of its
/// `segments` have not been checked.
struct RemoteCacheLookup: Sendable {
    /// By key, the trusted entries that no later one has superseded, the latest first.
    var entries: [StageDigest: [RemoteCacheEntry]] = [:]
    /// The segments that hold the entries. They also have the steps that the entries' steps were built with.
    var segments: [RemoteCacheSegment] = []

    subscript(key: StageDigest) -> [RemoteCacheEntry] { entries[key] ?? [] }

    /// The last entry that was written with its blobs, unless a refresh outdates it.
    func current(_ key: StageDigest) -> RemoteCacheEntry? {
        let generation = generation(of: [key])
        return self[key].first { !$0.isOmitted && $0.generation == generation }
    }

    func outdates(_ entry: RemoteCacheEntry) -> Bool { generation(of: entry.keys) > entry.generation }

    /// Whether the entry is from a refresh that the cache lacks under one of its keys.
    func isRefresh(_ entry: RemoteCacheEntry) -> Bool {
        entry.keys.contains { entry.generation > generation(of: [$0]) }
    }

    /// Whether writing the step would change nothing that matters.
    ///
    /// - Parameter isFresh: whether an entry's blobs and its time of use need no update.
    func has(_ entry: RemoteCacheEntry, isFresh: (RemoteCacheEntry) -> Bool) -> Bool {
        guard let old = current(entry.keys[0]), let (known, new) = Self.sameResults(old, entry) else { return false }
        return entry.keys.allSatisfy(old.keys.contains) && known.createdAt ?? .max <= new.createdAt ?? .max
            && known.taint.audience == new.taint.audience && known.statement?.partition == new.statement?.partition
            && isFresh(old)
    }

    /// Gives the step the earliest time of the writers that built the same result, so that an image keeps its digest.
    func backdating(_ entry: RemoteCacheEntry) -> RemoteCacheEntry {
        let known = entry.keys.flatMap { self[$0] }.compactMap { Self.sameResults($0, entry)?.0.createdAt }
        var entry = entry
        entry.updateRecord { record in record.createdAt = (known + [record.createdAt].compactMap(\.self)).min() }
        return entry
    }

    private func generation(of keys: [StageDigest]) -> Int64 { keys.flatMap { self[$0] }.map(\.generation).max() ?? 0 }

    private static func sameResults(_ one: RemoteCacheEntry, _ other: RemoteCacheEntry) -> (StepRecord, StepRecord)? {
        guard let first = one.record, let second = other.record, first.isSameResult(as: second) else { return nil }
        return (first, second)
    }
}
