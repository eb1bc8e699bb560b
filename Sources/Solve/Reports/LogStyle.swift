// The look of log lines: borders, colours, and the block of facts about a stage.
import Digests
import Stages

struct LogStyle: Sendable {
    var options: LogOptions
    /// Events from nodes lack `StageTitle.position`.
    private var stepNames: [StageKey: String] = [:]

    init(options: LogOptions) { self.options = options }

    enum Paint: String {
        case finalImage = "33;1"
        case intermediateImage = "36;1"
        case title = "1"
        case failure = "31;1"
        case warning = "33"
        case faint = "2"
    }

    func paint(_ text: String, _ paint: Paint?) -> String {
        guard options.hasColours, let paint, !text.isEmpty else { return text }
        return "\u{1B}[\(paint.rawValue)m\(text)\u{1B}[0m"
    }

    /// A block, as werf draws one: `rows` between a title and the same title with `ending`.
    func block(_ title: String, _ rows: [String], ending: String = "", paint color: Paint = .title) -> [String] {
        let first = paint(title, color)
        let last = paint(title + ending, color)
        guard options.isPretty else { return [first] + rows + [last] }
        return ["┌ " + first] + rows.map { $0.isEmpty ? "│" : "│ " + $0 } + ["└ " + last]
    }

    /// Keys stand to the right in nine columns.
    func info(_ facts: StageFacts) -> [String] {
        var size = ReadableNumber.bytes(facts.byteCount)
        if let added = facts.addedByteCount {
            size += added < 0 ? " (\(ReadableNumber.bytes(added)))" : " (+\(ReadableNumber.bytes(added)))"
        }
        var rows: [String] = []
        rows.reserveCapacity(5)
        rows.append("     name: " + HarmlessText.title(facts.name))
        rows.append("       id: " + facts.imageID.short)
        guard !facts.id.isIndex else { return rows }
        rows.append("  created: " + ReadableNumber.date(unixNanoseconds: facts.createdAt))
        rows.append("     size: " + size)
        if !facts.commit.isEmpty { rows.append("   commit: \(HarmlessText.title(facts.commit))") }
        return rows
    }

    static func seconds(_ duration: Duration) -> String { "(\(ReadableNumber.seconds(duration)) seconds)" }

    mutating func rememberName(of title: StageTitle) {
        if !title.position.isEmpty { stepNames[StageKey(title)] = title.displayName }
    }

    func name(_ title: StageTitle) -> String { HarmlessText.title(stepNames[StageKey(title)] ?? title.displayName) }
}
