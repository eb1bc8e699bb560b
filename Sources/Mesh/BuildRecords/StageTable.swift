// Follows each stage of a build through its events, and counts what became of them.
import Digests
import MeshProtocol
import RPC
import Reports
import Stages
import Tasks

struct StageTable {
    private struct Row {
        var entry: StageEntry
        /// Of the current attempt, until it starts.
        var readyAt: Int?
        var publishingSince = 0
        var spans = SpanList()
    }

    var mask: SecretMask
    private var rows: [String: Row] = [:]
    private(set) var counts = BuildCounts()
    private var stateCounts: [StageEntry.State: Int] = [:]

    init(mask: SecretMask) { self.mask = mask }

    func count(_ state: StageEntry.State) -> Int { stateCounts[state] ?? 0 }

    /// The entry that the event changed.
    ///
    /// - Parameters:
    ///   - now: milliseconds since the start of the build.
    ///   - log: the offsets of what the event added to the log.
    mutating func step(_ event: BuildEvent, at now: Int, log: Range<Int> = 0..<0) -> StageEntry? {
        if case .missExplained(let title, let cause) = event { return explainMiss(of: title, cause) }
        guard let title = Self.subject(of: event) else { return nil }
        let name = title.description
        var row =
            rows[name]
            ?? Row(
                entry: StageEntry(
                    name: name, instruction: kept(title.text), place: title.place, start: now, logStart: log.lowerBound)
            )
        let before = row.entry
        apply(event, to: &row, at: now)
        row.spans.step(event, at: now)
        row.entry.spans = row.spans.spans
        let isChanged = row.entry != before
        row.entry.logEnd = log.upperBound
        if let old = rows.updateValue(row, forKey: name) { stateCounts[old.entry.state, default: 0] -= 1 }
        stateCounts[row.entry.state, default: 0] += 1
        return isChanged ? row.entry : nil
    }

    /// Replaces the solver's reason with a more exact one.
    private mutating func explainMiss(of title: StageTitle, _ reason: String) -> StageEntry? {
        guard rows[title.description]?.entry.missReason.isEmpty == false else { return nil }
        let reason = kept(reason)
        rows[title.description]?.entry.missReason = reason
        return rows[title.description]?.entry
    }

    private func kept(_ text: String) -> String { mask.masked(text).cut(toBytes: BuildSummary.textBytesMax) }

    /// What an unstaged image "adds" is only the last of its layers.
    private static func size(of title: StageTitle, _ facts: StageFacts) -> Int {
        Int(title.name == "dockerfile" ? facts.byteCount : facts.addedByteCount ?? facts.byteCount)
    }

    private static func subject(of event: BuildEvent) -> StageTitle? {
        switch event {
        case .stageReused(let title, _), .stepRemembered(let title), .stepSkipped(let title), .assigned(let title, _),
            .stageStarted(let title),
            .stageRan(let title, _, _), .stagePublished(let title, _, _, _), .stageFailed(let title, _),
            .stageStopped(let title), .imageAssembled(let title, _):
            title
        default: nil
        }
    }

    private mutating func apply(_ event: BuildEvent, to row: inout Row, at now: Int) {
        // A build that starts over finds its own results, and the slower of two copies is stopped.
        let isDone = [.built, .published, .cached].contains(row.entry.state)
        switch event {
        case .assigned(_, let assignment): assign(assignment, to: &row, at: now)
        case .stageStarted where !isDone && row.entry.state != .publishing:
            noteWait(of: &row, at: now)
            row.entry.state = .running
            row.entry.start = now
        case .stageReused(let title, let facts) where !isDone:
            row.entry.state = .cached
            row.entry.hit = "repo"
            row.entry.missReason = ""
            row.entry.digest = facts.id.digest.hex
            row.entry.bytes = Self.size(of: title, facts)
            counts.repoHits += 1
        case .stepRemembered where !isDone, .stepSkipped where !isDone:
            let isLate = row.entry.attempts > 0
            row.entry.state = .cached
            row.entry.hit = isLate ? "content" : "step"
            row.entry.missReason = ""
            if isLate { counts.contentHits += 1 } else { counts.stepHits += 1 }
        case .stageRan(_, let duration, let byteCount):
            row.entry.state = .built
            row.entry.runMilliseconds = duration.milliseconds
            row.entry.bytes = Int(byteCount ?? 0)
            counts.built += 1
        case .stagePublished(let title, let facts, let duration, _):
            row.entry.state = .published
            row.entry.publishMilliseconds = duration.milliseconds
            row.entry.bytes = Self.size(of: title, facts)
        case .imageAssembled(_, let byteCount):
            end(&row, as: .published, at: now)
            row.entry.bytes = Int(byteCount)
        case .stageFailed(_, let message):
            end(&row, as: .failed, at: now)
            row.entry.error = kept(message)
            counts.failed += 1
        case .stageStopped where !isDone: end(&row, as: .stopped, at: now)
        default: break
        }
    }

    private func assign(_ assignment: StageAssignment, to row: inout Row, at now: Int) {
        row.entry.digest = assignment.digest?.hex ?? ""
        guard assignment.kind != .publish else {
            if row.entry.attempts == 0 { row.entry.missReason = assignment.miss.description }
            row.entry.waitMilliseconds += assignment.queueTime.milliseconds
            row.entry.state = .publishing
            row.publishingSince = now
            return
        }
        row.entry.attempts += 1
        row.entry.node = assignment.nodeName
        row.entry.hit = ""
        row.entry.missReason = assignment.miss.description
        // A node may begin the next stage of a shard before the coordinator has announced it.
        guard row.entry.state != .running else { return }
        row.entry.state = .waiting
        row.readyAt = row.readyAt ?? row.spans.readyTime(of: assignment, at: now)
    }

    private mutating func noteWait(of row: inout Row, at now: Int) {
        let wait = max(0, now - (row.readyAt.take() ?? now))
        row.entry.waitMilliseconds += wait
        counts.waitMilliseconds += UInt64(wait)
        counts.waits[BuildCounts.waitBounds.count { $0 * 1_000 < Double(wait) }] += 1
    }

    private func end(_ row: inout Row, as state: StageEntry.State, at now: Int) {
        if row.entry.state == .running { row.entry.runMilliseconds = now - row.entry.start }
        if row.entry.state == .publishing { row.entry.publishMilliseconds = now - row.publishingSince }
        row.entry.state = state
    }
}

extension Duration {
    var milliseconds: Int { Int(nanoseconds / 1_000_000) }
}
