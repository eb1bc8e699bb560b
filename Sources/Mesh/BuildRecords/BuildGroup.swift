// The builds of one command: the targets of a bake, or a single build.

package import MeshProtocol

package struct BuildGroup: Sendable {
    /// The first of these that any build has is the group's: buildx cancels the other targets when one fails.
    private static let outcomes: [BuildSummary.Outcome] = [.running, .failed, .cancelled, .lost, .succeeded]

    /// Never empty; in the order of their starts.
    let builds: [RecordReader.Build]

    /// In the order of their first builds.
    static func all(of builds: [RecordReader.Build]) -> [BuildGroup] {
        var members = Dictionary(grouping: builds, by: \.summary.groupID)
        return builds.compactMap { members.removeValue(forKey: $0.summary.groupID) }.map { group in
            let newest = group.sorted { ($0.summary.startedAt, $0.summary.id) > ($1.summary.startedAt, $1.summary.id) }
            // A target that starts over, as after a full disk, has a record for each attempt.
            var refs: Set<String?> = []
            return BuildGroup(builds: newest.filter { refs.insert($0.summary.origin?.ref).inserted }.reversed())
        }
    }

    package var groupID: String { builds[0].summary.groupID }

    /// A single build keeps its own.
    package var id: String { builds.count == 1 ? builds[0].summary.id : groupID }

    /// Of all builds together; the IDs are those of the first.
    package var summary: BuildSummary {
        var total = builds[0].summary
        guard builds.count > 1 else { return total }
        let all = builds.map(\.summary)
        func sum(_ count: (BuildSummary) -> UInt32) -> UInt32 {
            UInt32(clamping: all.reduce(0) { $0 + Int(count($1)) })
        }
        var outcome = Self.outcomes.first(where: Set(all.map(\.outcome)).contains) ?? .lost
        // A target fails when one that it links to is cancelled.
        if outcome == .failed, all.contains(where: { !$0.cancelledBy.isEmpty }) { outcome = .cancelled }
        let causes = zip(names, all).filter { $1.outcome == outcome && !$1.error.isEmpty }
        // The others may have failed because of the one that ended first.
        let cause = causes.min { $0.1.endedAt < $1.1.endedAt }
        total.outcome = outcome
        total.error = cause.map { "\($0): \($1.error)" } ?? ""
        total.cancelledBy = all.map(\.cancelledBy).max() ?? ""
        total.commit = all.map(\.commit).first { !$0.isEmpty } ?? ""
        total.milliseconds = UInt32(
            clamping: all.map { $0.endedAt - all[0].startedAt }.max() ?? 0)
        total.isLogTruncated = all.contains(where: \.isLogTruncated)
        for count: WritableKeyPath<BuildCounts, UInt32> in [\.built, \.failed, \.repoHits, \.stepHits, \.contentHits] {
            total.counts[keyPath: count] = sum { $0.counts[keyPath: count] }
        }
        total.activeStages = sum { $0.outcome == .running ? $0.activeStages : 0 }
        total.queuedStages = sum { $0.outcome == .running ? $0.queuedStages : 0 }
        return total
    }

    /// One for each build. Equal targets are told apart by their tags, or else by their IDs.
    var names: [String] {
        func distinct(_ names: [String], adding suffix: (BuildSummary) -> String) -> [String] {
            let counts = Dictionary(names.map { ($0, 1) }, uniquingKeysWith: +)
            return zip(names, builds).map { counts[$0] == 1 ? $0 : $0 + suffix($1.summary) }
        }
        let tagged = distinct(builds.map { $0.summary.origin?.target ?? "" }) { build in
            String(build.origin?.tags.first?.split(separator: "/").last?.drop { $0 != ":" } ?? "")
        }
        return distinct(tagged) { "-" + $0.id.prefix(6) }
    }
}

extension BuildSummary {
    fileprivate var endedAt: Int64 { startedAt + Int64(milliseconds) }
}
