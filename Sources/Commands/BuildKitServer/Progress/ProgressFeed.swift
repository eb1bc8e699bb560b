// Turns the events of a build into the messages of BuildKit's `Control.Status`.
import Digests
import DockerfileStages
import Dockerfiles
import Reports
import Stages

/// Results are encoded `moby.buildkit.v1.StatusResponse`s, nil when there is nothing to send. Times are unix
/// nanoseconds.
struct ProgressFeed: Sendable {
    private enum Key: Hashable {
        case own(String)
        case step(StageTitle)
        case transfers(Transfer.Direction, subject: String)
    }

    /// Notices that are remembered so as not to repeat them; more are still shown.
    private static let noticesMax = 1000

    /// `StageTitle.place` of the first stage that failed and has one.
    private(set) var failedPlace: String?
    private let ref: String
    private var vertexes: [ProgressVertex] = []
    private var indexes: [Key: Int] = [:]
    private var notices: Set<BlobDigest> = []
    private var hasFailedVertex = false

    init(ref: String) { self.ref = ref }

    var stepCounts: HistoryRecord.StepCounts {
        let outcomes = indexes.compactMap { key, index in if case .step = key { vertexes[index] } else { nil } }.map(
            \.outcome)
        return HistoryRecord.StepCounts(
            total: outcomes.count, completed: outcomes.count { $0 != nil }, cached: outcomes.count { $0 == .cached })
    }

    // MARK: The server's own vertexes

    mutating func begin(_ name: String, now: Int64) -> [UInt8] {
        open(index(.own(name), name: name), now)
    }

    /// - Parameter byteCount: all bytes so far.
    mutating func transferred(_ byteCount: Int64, in name: String, now: Int64) -> [UInt8]? {
        openIndex(.own(name)).flatMap { vertexes[$0].count("transferring:", byteCount, of: nil, at: now).unlessEmpty }
    }

    mutating func log(_ line: String, in name: String, now: Int64) -> [UInt8]? {
        openIndex(.own(name)).map { vertexes[$0].log(line, isError: false, at: now) }
    }

    mutating func end(_ name: String, error: String?, now: Int64) -> [UInt8]? {
        openIndex(.own(name)).map { close($0, error.map { .failed($0) } ?? .done, now) }
    }

    mutating func warn(_ finding: CheckFinding, in source: DockerfileSource, now: Int64) -> [UInt8] {
        let name = "[internal] check \(source.name)"
        let index = index(.own(name), name: name)
        return (vertexes[index].outcome == nil ? close(index, .done, now) : [])
            + vertexes[index].warn(finding, in: source)
    }

    /// `error` goes to the server's own open vertexes, unless a vertex has failed before; the rest is cancelled.
    mutating func finish(error: String?, now: Int64) -> [UInt8]? {
        let own = Set(indexes.compactMap { key, index in if case .own = key { index } else { nil } })
        let blamed = hasFailedVertex ? [] : own
        return vertexes.indices.filter { vertexes[$0].isOpen }.flatMap { index in
            close(index, error.map { blamed.contains(index) ? .failed($0) : .cancelled } ?? .done, now)
        }.unlessEmpty
    }

    // MARK: Events

    mutating func step(_ event: BuildEvent, now: Int64) -> [UInt8]? {
        switch event {
        case .assigned(let title, let assignment):
            guard assignment.kind != .publish else { return nil }
            let index = index(of: title)
            vertexes[index].name = HarmlessText.title(title.vertexName(node: assignment.nodeName))
            return nil
        case .baseResolved(let line, let subject):
            let key = Key.transfers(.pull, subject: subject)
            return indexes[key] == nil ? close(index(key, name: line), .done, now) : nil
        case .stageStarted(let title): return open(index(of: title), now)
        case .stageOutput(let title, let line, let isError):
            return output(title, now) { $0.log(line, isError: isError, at: now) }
        case .stageProgress(let title, let line): return output(title, now) { $0.log(unfinished: line, at: now) }
        case .stageRan(let title, let duration, _): return ran(index(of: title), duration, now)
        case .stageReused(let title, _), .stepRemembered(let title), .stepSkipped(let title): return cached(title, now)
        case .stageStopped(let title): return openIndex(.step(title)).map { close($0, .cancelled, now) }
        case .stageFailed(let title, let message):
            if failedPlace == nil, !title.place.isEmpty { failedPlace = title.place }
            // The name of the vertex has the command already.
            let reason =
                title.text.isEmpty ? message : message.replacing(": " + title.text, with: "", maxReplacements: 1)
            return close(index(of: title), .failed(reason), now)
        case .transferred(let transfer, let byteCount, let total): return transferred(transfer, byteCount, total, now)
        case .warning(let text): return notice("WARNING: " + text, now)
        case .verified(let title, _, let differences) where !differences.isEmpty:
            return notice(
                "WARNING: \(title.vertexName()) is not reproducible: \(differences.joined(separator: "; "))", now)
        case .missExplained(let title, let cause):
            let name = "Cache miss at \(title.displayName): \(cause)"
            return close(index(.own(name), name: name), .done, now)
        case .recording(_, let link): return notice("Mesh build: " + link, now)
        case .planned, .imageStarted, .imageFinished, .verified, .detail, .missing, .shellOpened, .shellClosed,
            .publishStarted, .stagePublished, .imageAssembled:
            return nil
        }
    }

    /// buildx drops the log of a vertex that it has not heard of.
    private mutating func output(
        _ title: StageTitle, _ now: Int64, _ log: (inout ProgressVertex) -> [UInt8]
    ) -> [UInt8]? {
        let index = index(of: title)
        let isNew = !vertexes[index].isOpen && vertexes[index].outcome == nil
        let start = isNew ? vertexes[index].open(at: now) : []
        return (start + log(&vertexes[index])).unlessEmpty
    }

    /// Not every step tells of its start.
    private mutating func ran(_ index: Int, _ duration: Duration, _ now: Int64) -> [UInt8] {
        let nanoseconds = Int64(exactly: (duration / .nanoseconds(1)).rounded()) ?? 0
        _ = vertexes[index].open(at: now - max(0, min(now, nanoseconds)))
        return close(index, .done, now)
    }

    private mutating func cached(_ title: StageTitle, _ now: Int64) -> [UInt8]? {
        guard title != StageTitle(indexOf: title.image) else { return nil }
        let index = index(of: title)
        return [.done, .cached].contains(vertexes[index].outcome) ? nil : close(index, .cached, now)
    }

    /// A transfer names no stage, so those of one image or peer share a vertex, which is open while bytes move.
    private mutating func transferred(_ transfer: Transfer, _ count: Int64, _ total: Int64?, _ now: Int64) -> [UInt8]? {
        let name = "[internal] \(transfer.direction == .pull ? "pull" : "push") layers: \(transfer.subject)"
        let index = index(.transfers(transfer.direction, subject: transfer.subject), name: name)
        var response = vertexes[index].isOpen ? [] : vertexes[index].open(at: now)
        response += vertexes[index].count(transfer.blob.description, count, of: total, at: now)
        if !vertexes[index].isCounting { response += close(index, .done, now) }
        return response.unlessEmpty
    }

    /// A vertex of its own, as only names stay in both displays: the terminal's hides the log of a complete vertex,
    /// and `buildx build` lists a VertexWarning as a finding of its Dockerfile checks.
    private mutating func notice(_ text: String, _ now: Int64) -> [UInt8]? {
        // Without the ref, so that bake shows once what all its targets say.
        let digest = BlobDigest(of: Array("notice \(text)".utf8))
        guard !notices.contains(digest) else { return nil }
        if notices.count < Self.noticesMax { notices.insert(digest) }
        var vertex = ProgressVertex(digest)
        vertex.name = HarmlessText.title(text)
        return vertex.close(.done, at: now)
    }

    // MARK: Vertexes

    private mutating func open(_ index: Int, _ now: Int64) -> [UInt8] { vertexes[index].open(at: now) }

    private mutating func close(_ index: Int, _ outcome: ProgressVertex.Outcome, _ now: Int64) -> [UInt8] {
        if case .failed = outcome { hasFailedVertex = true }
        return vertexes[index].close(outcome, at: now)
    }

    private func openIndex(_ key: Key) -> Int? { indexes[key].flatMap { vertexes[$0].isOpen ? $0 : nil } }

    private mutating func index(of title: StageTitle) -> Int { index(.step(title), name: title.vertexName()) }

    private mutating func index(_ key: Key, name: @autoclosure () -> String) -> Int {
        if let index = indexes[key] { return index }
        var vertex = ProgressVertex(digest("vertex \(vertexes.count)"))
        vertex.name = HarmlessText.title(name())
        indexes[key] = vertexes.count
        vertexes.append(vertex)
        return vertexes.count - 1
    }

    /// With the ref: bake merges the vertexes of all its targets by digest.
    private func digest(_ text: String) -> BlobDigest { BlobDigest(of: Array("\(ref)\0\(text)".utf8)) }
}

extension StageTitle {
    /// `[linux/arm64 build 2/4 on NODE] RUN make`. bake puts the target's name inside the bracket.
    fileprivate func vertexName(node: String = "") -> String {
        guard !position.isEmpty else { return text.isEmpty ? name : text }
        return displayName.dropLast() + (node.isEmpty ? "" : " on \(node)") + "] " + text
    }
}

extension [UInt8] {
    fileprivate var unlessEmpty: Self? { isEmpty ? nil : self }
}
