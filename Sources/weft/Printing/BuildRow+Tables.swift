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
            id, outcome, title, String(commit.prefix(8)), caller ?? owner, self.class, started, time(milliseconds),
            "\(built)",
            "\(cached)",
        ]
    }

    /// The project, or the repository's name and the first targets.
    private var title: String {
        guard let targets else { return project }
        let name = repository?.prefix { $0 != "#" && $0 != "?" }.split { $0 == "/" || $0 == ":" }.last
        let shown = targets.prefix(2).map { TextWidth.shortened($0, to: 30) }.joined(separator: ",")
        return (name.map { ($0.hasSuffix(".git") ? $0.dropLast(4) : $0) + ":" } ?? "") + shown
            + (targets.count > 2 ? ",+\(targets.count - 2)" : "")
    }

    private var targetCells: [String] {
        [
            id, outcome, targets?.first ?? "", time(milliseconds), "\(built)", "\(cached)",
            (tags ?? []).joined(separator: " "),
        ]
    }

    var details: [String] {
        let head = ["STAGE", "STATE", "NODE", "WAIT", "RUN", "PUBLISH", "SIZE", "CACHE"]
        let failure: [String] = error.map { ["", "Error: " + $0] } ?? []
        let rows: [[String]] =
            builds.map { [["BUILD", "OUTCOME", "TARGET", "TIME", "BUILT", "CACHED", "TAGS"]] + $0.map(\.targetCells) }
            ?? [head] + (stages ?? []).map(\.cells)
        var facts: [String] = builds == nil ? (tags ?? []).map { "Tag: " + $0 } : []
        for case (let name, let value?) in [("Repository", repository), ("Branch", branch), ("Job", job)] {
            facts.append("\(name): \(value)")
        }
        return Self.table([self]) + (facts.isEmpty ? [] : [""] + facts) + [""] + TextTable.lines(rows) + failure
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

extension UsageReport {
    var lines: [String] {
        let head = [
            "REPOSITORY", "CLIENT", "BUILDS", "FAILED", "SLOT TIME", "WAIT", "CACHED", "BUILT", "HIT RATE", "SIZE",
        ]
        var rows: [[String]] = [head]
        for row in repositories { rows.append([row.repository, row.client] + row.usage.cells) }
        rows.append(["TOTAL", ""] + total.cells)
        return TextTable.lines(rows) + ["", coverage]
    }
}

extension UsageSums {
    fileprivate var cells: [String] {
        let bound = unmeasuredBuilds > 0 ? ">=" : ""
        let slotTime: String = slotMilliseconds.map { bound + Self.longTime($0) } ?? "-"
        let size: String = builtBytes.map { bound + ReadableNumber.bytes($0) } ?? "-"
        let rate: String = hitRate.map { "\(Int($0 * 100 + 0.5))%" } ?? "-"
        let wait = Self.longTime(waitMilliseconds)
        return ["\(builds)", "\(failedBuilds)", slotTime, wait, "\(cached)", "\(built)", rate, size]
    }

    private static func longTime(_ milliseconds: Int64) -> String {
        let minutes = milliseconds / 60_000
        return minutes < 60 ? time(Int(milliseconds)) : "\(minutes / 60)h\(minutes % 60)m"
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
