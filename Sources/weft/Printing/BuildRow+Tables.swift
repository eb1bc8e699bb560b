// Build records as tables, and their logs as text or JSON without control characters.
import BuildRecords
import FoundationEssentials
import Reports

private func time(_ milliseconds: Int) -> String {
    let seconds = milliseconds / 1_000
    guard seconds > 0 else { return "\(milliseconds)ms" }
    return seconds < 60 ? "\(seconds).\(milliseconds % 1_000 / 100)s" : "\(seconds / 60)m\(seconds % 60)s"
}

extension BuildRow {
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

extension StageRow {
    fileprivate var cells: [String] {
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
            let stage = entry.stage.isEmpty ? nil : HarmlessText.title(entry.stage)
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
