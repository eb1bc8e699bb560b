// Sorts the tags of a cache's repository or directory by what they name.

/// A listing is a snapshot of a cache's tags, plus those that this process has written since. Tags of other programs
/// are only counted.
struct RemoteCacheListing: Sendable {
    struct Log: Sendable {
        fileprivate(set) var segments: [LogTag.ID: LogTag] = [:]
        /// The log's indexes, oldest first.
        fileprivate(set) var indexes: [LogTag] = []
        /// The highest sequence number of the log's tags.
        fileprivate(set) var sequence: Int64 = 0
    }

    /// Grows with each change that this process learns of.
    var version = 0
    private(set) var logs: [String: Log] = [:]
    private(set) var format1Tags: Set<String> = []
    /// The latest refresh marker of the scope.
    private(set) var marker: RefreshMarker
    /// The number of listed tags, including those of other programs.
    let count: Int

    init(_ tags: [String], scope: String) {
        marker = RefreshMarker(scope: scope)
        count = tags.count
        for tag in tags { add(tag) }
    }

    subscript(log: String) -> Log { logs[log] ?? Log() }

    mutating func add(_ name: String) {
        if let tag = LogTag(name) {
            logs[tag.log, default: Log()].add(tag)
        } else if let found = RefreshMarker(name) {
            if found.name == marker.name, found.number > marker.number { marker = found }
        } else if RemoteCacheTag.isFormat1(name) {
            format1Tags.insert(name)
        }
    }
}

extension RemoteCacheListing.Log {
    func contains(_ tag: LogTag) -> Bool { segments[tag.id] == tag || indexes.contains(tag) }

    fileprivate mutating func add(_ tag: LogTag) {
        sequence = max(sequence, tag.id.sequence)
        if tag.kind != .index {
            segments[tag.id] = tag
        } else if !indexes.contains(tag) {
            indexes.insert(tag, at: indexes.lastIndex { $0.id < tag.id }.map { $0 + 1 } ?? 0)
        }
    }
}
