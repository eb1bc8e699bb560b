// Counts and times the work of a build for its JSON report (BuildReport.md#statistics).
import Digests

/// It has only what the events and records of a build measure. As in werf, a figure of zero and an empty section are
/// left out.
package struct BuildStatistics: Sendable {
    private typealias Member = (key: String, value: GoJSON)

    private var runs: [Range<Duration>] = []
    private var publications: [Range<Duration>] = []
    private var discardedCount = 0
    package var restartCount = 0

    package init() {}

    /// - Parameter time: when the event arrived, by a clock that never goes back.
    package mutating func step(_ event: BuildEvent, at time: Duration) {
        switch event {
        case .stageRan(_, let duration, _): runs.append(time - max(duration, .zero)..<time)
        case .stagePublished(_, _, let duration, let adopted):
            publications.append(time - max(duration, .zero)..<time)
            if adopted { discardedCount += 1 }
        default: break
        }
    }

    func sections(for records: [ImageRecord]) -> [(key: String, value: GoJSON)] {
        let operations = [("stage build", runs), ("stage publish", publications)].filter { !$0.1.isEmpty }
        var stages = Self.stageCounts(records)
        stages["discarded"] = discardedCount
        let sections: [(String, [Member])] = [
            ("Operations", operations.map { (key: $0.0, value: Self.operation($0.1)) }),
            ("StageCache", Self.members(stages)), ("Recovery", Self.members(["conveyor restarts": restartCount])),
        ]
        return sections.filter { !$0.1.isEmpty }.map { (key: $0.0, value: .object($0.1)) }
    }

    private static func members(_ counts: [String: Int]) -> [Member] {
        counts.filter { $0.value > 0 }.sorted { $0.key < $1.key }.map { (key: $0.key, value: .number(Int64($0.value))) }
    }

    /// A stage that several images share counts once, and only one of their records may say how it came.
    private static func stageCounts(_ records: [ImageRecord]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for uses in Dictionary(grouping: records.flatMap(\.stages), by: \.facts.id).values {
            let source: String
            if uses.contains(where: \.isRebuilt) {
                source = "built"
            } else if uses.contains(where: { $0.pulledFrom == .secondary }) {
                source = "copied from secondary storage"
            } else {
                source = "found in \(uses[0].facts.manifestDigest == nil ? "local" : "repo") stages storage"
            }
            counts[source, default: 0] += 1
        }
        return counts
    }

    private static func operation(_ spans: [Range<Duration>]) -> GoJSON {
        let durations = spans.map { $0.upperBound - $0.lowerBound }
        let total = durations.reduce(Duration.zero, +)
        var wall = Duration.zero
        var end: Duration?
        for span in spans.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            let start = max(span.lowerBound, end ?? span.lowerBound)
            guard start < span.upperBound else { continue }
            wall += span.upperBound - start
            end = span.upperBound
        }
        return .object([
            ("Count", .number(Int64(spans.count))), ("TotalTimeSeconds", .seconds(total)),
            ("WallTimeSeconds", .seconds(wall)), ("AvgTimeSeconds", .seconds(total / spans.count)),
            ("MaxTimeSeconds", .seconds(durations.max() ?? .zero)),
        ])
    }
}
