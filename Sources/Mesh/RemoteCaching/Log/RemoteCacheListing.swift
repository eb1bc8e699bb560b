// The tags of a cache's repository or directory at one time, by what they name.

struct RemoteCacheListing: Sendable {
    struct Log: Sendable {
        fileprivate(set) var segments: [LogTag.ID: LogTag] = [:]
        /// The latest last.
        fileprivate(set) var indexes: [LogTag] = []
        /// The highest of its tags.
        fileprivate(set) var sequence: Int64 = 0
    }

    /// Grows with each change that this process learns of.
    var version = 0
    private(set) var logs: [String: Log] = [:]
    private(set) var format1Tags: Set<String> = []
    /// The scope's latest.
    private(set) var marker: RefreshMarker
    /// With the tags of other programs.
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
