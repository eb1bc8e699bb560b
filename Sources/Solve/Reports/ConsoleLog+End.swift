// What the log says of an image at its end, and of the build at its end.

extension ConsoleLog {
    var isSilent: Bool { style.options.isSilentWhenCached && !isFull }

    mutating func finished(_ record: ImageRecord) {
        records.append(record)
        let line = label(record.label) + " " + LogStyle.seconds(record.duration)
        guard !record.isRebuilt else { return say(.normal, [line]) }
        let isDetail = record.configType == .unknown || isSilent
        say(isDetail ? .verbose : .normal, [line + " reused " + HarmlessText.title(record.facts.name)])
    }

    mutating func end(failure: String?, at time: Duration) -> [Line] {
        if failure == nil { summarise() } else { repeatFailures() }
        if failure == nil { say(.normal, work.rows(counting: style.options.unitName)) }
        repeatWarnings()
        say(isSilent ? .verbose : .normal, ["Running time \(ReadableNumber.seconds(time)) seconds"])
        if let failure {
            var rows = HarmlessText.lines(failure)
            rows[0] = "Error: " + rows[0]
            complain(rows.map { style.paint($0, .failure) })
        }
        return takeLines()
    }

    /// The plan once more, with times, and with what was built and what was found.
    private mutating func summarise() {
        guard isFull, !records.isEmpty else { return }
        var endings: [String: String] = [:]
        for record in records {
            endings[record.label] =
                " \(LogStyle.seconds(record.duration)) \(record.isRebuilt ? "rebuilt" : "reused")"
        }
        var rows = plan.rows(style) { endings[$0] ?? "" }
        rows += records.filter { !plan.contains($0.label) }.map { "- " + label($0.label) + (endings[$0.label] ?? "") }
        say(.normal, [""] + style.block("Build summary", rows))
    }

    /// Only what the reader does not have before their eyes: something else was printed since.
    private mutating func repeatFailures() {
        var following = entryCount
        for failure in failures.suffix(Self.repeatedFailuresMax).reversed() {
            guard failure.entry + 1 == following else { break }
            following = failure.entry
        }
        let hidden = failures.filter { $0.entry < following }
        if hidden.count > Self.repeatedFailuresMax {
            complain(["\(hidden.count - Self.repeatedFailuresMax) more stages failed, see above"])
        }
        for failure in hidden.suffix(Self.repeatedFailuresMax) { complain(failure.rows) }
    }

    private mutating func repeatWarnings() {
        guard !isSilent, !warnings.isEmpty else { return }
        var rows = warnings.flatMap { $0.split(separator: "\n").map(String.init) }
        if unlistedWarningCount > 0 { rows.append("and \(unlistedWarningCount) more") }
        complain([""] + rows.map { style.paint($0, .warning) })
    }
}
