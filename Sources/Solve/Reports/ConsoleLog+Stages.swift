// What the log says of a stage between its start and its end.
import Stages

extension ConsoleLog {
    /// Columns that wrapped output has at least, however long the stage's name is.
    private static let wrapColumnsMin = 20

    mutating func reused(_ title: StageTitle, _ facts: StageFacts) {
        guard style.options.level >= .verbose else {
            // The tag that gets deployed is on none of the platforms' lines.
            guard !isSilent, title == StageTitle(indexOf: title.image) else { return }
            return say(.normal, ["\(style.name(title)) reused \(HarmlessText.title(facts.name))"])
        }
        let heading = "Use previously built image for \(style.name(title))"
        say(.verbose, [style.paint(heading, .title)] + style.info(facts))
    }

    mutating func started(_ title: StageTitle, at time: Duration) {
        let log = StageLog(.build, at: time)
        stages[StageKey(title)] = log
        say(.normal, [style.paint(style.heading(log.activity, title) + place(of: title), .title)])
        let text = HarmlessText.title(title.text)
        if !text.isEmpty { say(.normal, prefixed(title, text)) }
    }

    mutating func output(_ title: StageTitle, _ text: String) {
        let key = StageKey(title)
        var log = stages.removeValue(forKey: key)
        for line in HarmlessText.lines(text, keepsColours: style.options.hasColours) {
            say(.normal, prefixed(title, line))
            log?.append(line)
        }
        stages[key] = log
        lastOutput = (key, entryCount)
    }

    mutating func sayProgress(at time: Duration) {
        for key in stages.filter({ $0.value.progress != nil }).keys.sorted(by: { "\($0.title)" < "\($1.title)" }) {
            if let line = stages[key]?.takeProgress(at: time) { say(.normal, prefixed(key.title, line)) }
        }
    }

    /// Stages log at the same time: each row says whose it is.
    private func prefixed(_ title: StageTitle, _ line: String) -> [String] {
        let name = style.name(title)
        let prefix = style.paint(name, plan.paint(title.image)) + "  "
        guard let width = style.options.width else { return [prefix + line] }
        let columns = max(Self.wrapColumnsMin, width - TextWidth.columns(name) - 2)
        return TextWidth.wrapped(line, at: columns).map { prefix + $0 }
    }

    mutating func ran(_ title: StageTitle, _ duration: Duration, layerByteCount: Int64?) {
        stages[StageKey(title)] = nil
        stoppedTails[StageKey(title)] = nil
        work.add(nodes[StageKey(title)] ?? "", duration)
        let heading = style.heading(.build, title) + place(of: title) + " " + LogStyle.seconds(duration)
        say(.normal, [style.paint(heading, .title)])
        if let layerByteCount { say(.verbose, prefixed(title, "layer: " + ReadableNumber.bytes(layerByteCount))) }
    }

    /// ` on NODE` for a stage that another node makes.
    private func place(of title: StageTitle) -> String { nodes[StageKey(title)].map { " on \($0)" } ?? "" }

    mutating func publishing(_ title: StageTitle, _ repo: String, at time: Duration) {
        let log = StageLog(.store(repo: repo), at: time)
        stages[StageKey(title)] = log
        say(.normal, [style.paint(style.heading(log.activity, title), .title)])
    }

    mutating func published(_ title: StageTitle, _ facts: StageFacts, _ duration: Duration, isAdopted: Bool) {
        stages[StageKey(title)] = nil
        let tag = ":" + facts.tag
        let repo = facts.name.hasSuffix(tag) ? String(facts.name.dropLast(tag.count)) : facts.name
        var rows = style.info(facts)
        if isAdopted { rows.insert("Another build published this stage first: using its result", at: 0) }
        let heading = style.heading(.store(repo: repo), title)
        say(.normal, style.block(heading, rows, ending: " " + LogStyle.seconds(duration)))
    }

    mutating func stopped(_ title: StageTitle, at time: Duration) {
        guard let log = stages.removeValue(forKey: StageKey(title)) else { return }
        stoppedTails[StageKey(title)] = log.tail
        let heading = style.heading(log.activity, title)
        say(.normal, ["\(heading) \(LogStyle.seconds(time - log.startedAt)) STOPPED"])
    }

    /// Where, what was run, the end of what it printed, and why it failed.
    mutating func failed(_ title: StageTitle, _ message: String, at time: Duration) {
        let log = stages.removeValue(forKey: StageKey(title))
        let tail = (log?.tail ?? stoppedTails[StageKey(title)] ?? []).flatMap { prefixed(title, $0) }
        let reason = HarmlessText.lines(message).map { style.paint($0, .failure) }
        let ending = (log.map { " " + LogStyle.seconds(time - $0.startedAt) } ?? "") + " FAILED"
        let heading = style.heading(log?.activity, title) + place(of: title)
        if style.options.isForDocker, failures.isEmpty {
            // The build's error follows, with the place, the command and the reason.
            let isTailAbove = lastOutput.map { $0 == (StageKey(title), entryCount - 1) } ?? false
            let rows = tail + [style.paint(heading + ending, .failure)]
            failures.append(Failure(rows: rows, entry: entryCount))
            return complain(isTailAbove ? rows.suffix(1) : rows)
        }
        let rows = [title.place, title.text].filter { !$0.isEmpty }.map(HarmlessText.title) + tail + reason
        let block = style.block(heading, rows, ending: ending, paint: .failure)
        failures.append(Failure(rows: block, entry: entryCount))
        complain(block)
    }
}
