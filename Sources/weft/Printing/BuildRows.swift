// Build records as tables and JSON. Other clients wrote them, so every text loses its control characters, in JSON too.
import BuildRecords
import CommandSupport
import FoundationEssentials
import MeshProtocol
import NodeState
import Reports

private func clean(_ text: String) -> String { HarmlessText.title(text) }
private func cleanOrNil(_ text: String) -> String? { text.isEmpty ? nil : clean(text) }
/// A build with a node's certificate has a dot before the node's name.
private func identity(_ name: String) -> String { clean(name.hasPrefix(".") ? "node:" + name.dropFirst() : name) }

private func time(_ milliseconds: Int) -> String {
    let seconds = milliseconds / 1_000
    guard seconds > 0 else { return "\(milliseconds)ms" }
    return seconds < 60 ? "\(seconds).\(milliseconds % 1_000 / 100)s" : "\(seconds / 60)m\(seconds % 60)s"
}

struct BuildRow: Encodable {
    let id: String
    private let owner: String
    private let `class`: String
    private let project: String
    private let commit: String
    private let repo: String
    private let started: String
    private let milliseconds: Int
    private let outcome: String
    private let error: String?
    private let cancelledBy: String?
    private let built: Int
    private let cached: Int
    private let failed: Int
    private let logTruncated: Bool
    private let replicas: [String]
    private let stages: [StageRow]?

    init(_ build: RecordReader.Build, stages: [StageEntry]? = nil) {
        let summary = build.summary
        (id, owner, self.class) = (summary.id, identity(summary.owner), clean(summary.buildClass))
        (project, commit, repo) = (clean(summary.project), clean(summary.commit), clean(summary.repo))
        (started, milliseconds) = (Clock.text(summary.startedAt / 1_000), Int(summary.milliseconds))
        (outcome, error) = ("\(summary.outcome)", cleanOrNil(summary.error))
        cancelledBy = cleanOrNil(identity(summary.cancelledBy))
        (built, cached, failed) = (Int(summary.counts.built), summary.counts.hits, Int(summary.counts.failed))
        (logTruncated, replicas) = (summary.isLogTruncated, build.replicas.map { clean($0.name) }.sorted())
        self.stages = stages?.map(StageRow.init)
    }

    static func table(_ rows: [BuildRow]) -> [String] {
        let head = ["BUILD", "OUTCOME", "PROJECT", "COMMIT", "OWNER", "CLASS", "STARTED", "TIME", "BUILT", "CACHED"]
        return TextTable.lines([head] + rows.map(\.cells))
    }

    private var cells: [String] {
        [
            id, outcome, project, String(commit.prefix(8)), owner, self.class, started, time(milliseconds), "\(built)",
            "\(cached)",
        ]
    }

    var details: [String] {
        let head = ["STAGE", "STATE", "NODE", "WAIT", "RUN", "PUBLISH", "SIZE", "CACHE"]
        let failure: [String] = error.map { ["", "Error: " + $0] } ?? []
        return Self.table([self]) + [""] + TextTable.lines([head] + (stages ?? []).map(\.cells)) + failure
    }
}

private struct StageRow: Encodable {
    let name: String
    let instruction: String
    let place: String
    let digest: String?
    let state: String
    let node: String?
    let attempts: Int
    let startMilliseconds: Int
    let waitMilliseconds: Int
    let runMilliseconds: Int
    let publishMilliseconds: Int
    let bytes: Int
    let cacheHit: String?
    let missReason: String?
    let error: String?

    init(_ entry: StageEntry) {
        (name, instruction, place) = (clean(entry.name), clean(entry.instruction), clean(entry.place))
        (digest, state, node) = (cleanOrNil(entry.digest), "\(entry.state)", cleanOrNil(entry.node))
        (attempts, startMilliseconds, bytes) = (entry.attempts, entry.start, entry.bytes)
        (waitMilliseconds, runMilliseconds) = (entry.waitMilliseconds, entry.runMilliseconds)
        publishMilliseconds = entry.publishMilliseconds
        (cacheHit, missReason, error) = (cleanOrNil(entry.hit), cleanOrNil(entry.missReason), cleanOrNil(entry.error))
    }

    var cells: [String] {
        let times = [waitMilliseconds, runMilliseconds, publishMilliseconds].map { $0 == 0 ? "-" : time($0) }
        let cache: String = cacheHit.map { "hit: " + $0 } ?? missReason.map { "miss: " + $0 } ?? "-"
        let size: String = bytes == 0 ? "-" : ReadableNumber.bytes(Int64(min(bytes, 1 << 56)))
        return [name, state, node ?? (attempts > 0 ? "(client)" : "-")] + times + [size, cache]
    }
}

struct LogRow: Encodable {
    private let stage: String?
    private let milliseconds: Int
    private let stream: String
    private let text: String

    static func text(of entries: [LogEntry], asJSON: Bool) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var all = ""
        for entry in entries {
            let stage = cleanOrNil(entry.stage)
            for line in HarmlessText.lines(entry.text) {
                let row = LogRow(
                    stage: stage, milliseconds: entry.milliseconds, stream: entry.isError ? "stderr" : "stdout",
                    text: line)
                all +=
                    asJSON
                    ? String(decoding: try encoder.encode(row), as: UTF8.self) : stage.map { "\($0)  \(line)" } ?? line
                all += "\n"
            }
        }
        return all
    }
}
