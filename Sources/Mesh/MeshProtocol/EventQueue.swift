// What a stage says, on its way to the one who watches it: in order, a batch at a time, and never more than a bound.
import RPC
package import Reports
package import Scheduling
package import Stages
import Synchronization

/// A stage can't wait for its watcher, as it reports from a closure that returns at once. So what doesn't fit is
/// dropped, and a warning in its place says how much that was.
package final class EventQueue: Sendable {
    /// Events that wait.
    package static let eventsMax = 10_000
    /// Bytes of text that wait.
    package static let bytesMax = 4 << 20
    /// Events that are sent at once.
    package static let batchEventsMax = 1_000
    /// Bytes of text that are sent at once, of more than one event.
    package static let batchBytesMax = 256 << 10
    /// Bytes of one line; the rest is cut.
    package static let lineBytesMax = 64 << 10

    fileprivate struct State {
        var events: ArraySlice<BuildEvent> = []
        /// Results are not dropped while somebody listens: a shard has few.
        var made: [StageResult] = []
        /// A change that was not sent yet. It is about the stage after those in `made`.
        var wait: Scheduler.Wait?
        var recall: (@Sendable () -> Void)?
        var byteCount = 0
        var output = OutputCounts()
        /// Lines that were dropped since the last event that waits.
        var dropped = 0
        var isFinished = false
        /// Nobody hears it any more.
        var isDeaf = false
        var reader: CheckedContinuation<Void, Never>?
    }

    /// Lines of stages' output.
    package struct OutputCounts: Sendable {
        /// Those that were not dropped.
        package fileprivate(set) var taken = 0
        package fileprivate(set) var heard = 0
    }

    private let title: StageTitle
    /// Of the client that watches.
    package let sshAgents: ForwardedAgents?
    private let state = Mutex(State())

    package init(of title: StageTitle, sshAgents: ForwardedAgents? = nil) {
        self.title = title
        self.sshAgents = sshAgents
    }

    package func add(_ event: BuildEvent) {
        guard event.isOfStage else { return }
        let event = event.cut
        let reader = state.withLock { state -> CheckedContinuation<Void, Never>? in
            guard !state.isFinished, !state.isDeaf else { return nil }
            if case .stageProgress = event, case .stageProgress = state.events.last {
                state.byteCount -= state.events.removeLast().textBytes
            }
            guard state.events.count < Self.eventsMax, state.byteCount + event.textBytes <= Self.bytesMax else {
                if event.isLine { state.dropped += 1 }
                return nil
            }
            note(&state)
            state.events.append(event)
            state.byteCount += event.textBytes
            if event.isOutput { state.output.taken += 1 }
            return state.takeReader()
        }
        reader?.resume()
    }

    /// The result of a stage that others of its shard follow.
    package func add(_ result: StageResult) {
        let reader = state.withLock { state -> CheckedContinuation<Void, Never>? in
            guard !state.isFinished, !state.isDeaf else { return nil }
            state.made.append(result)
            state.wait = nil
            return state.takeReader()
        }
        reader?.resume()
    }

    /// - Parameter recall: takes the stage out of the node's queue.
    package func setWait(_ wait: Scheduler.Wait, recall: (@Sendable () -> Void)?) {
        let reader = state.withLock { state -> CheckedContinuation<Void, Never>? in
            guard !state.isFinished, !state.isDeaf else { return nil }
            state.wait = wait
            state.recall = recall
            return state.takeReader()
        }
        reader?.resume()
    }

    func recall() { state.withLock { $0.recall }?() }

    /// What comes now may be dropped: whoever can wait does. Never while nobody listens.
    package var isFull: Bool {
        state.withLock {
            !$0.isDeaf && !$0.isFinished
                && ($0.events.count >= Self.eventsMax / 2 || $0.byteCount >= Self.bytesMax / 2)
        }
    }

    package var output: OutputCounts { state.withLock { $0.output } }

    /// The terminal of the client that watches. A shell opens only after the step's last lines have arrived there.
    package func askTerminal(_ request: TerminalRequest) async throws -> TerminalReply {
        guard let sshAgents else { return TerminalReply(.closed) }
        if case .open = request, state.withLock({ !$0.isDeaf && $0.output.heard < $0.output.taken }) {
            return TerminalReply(.busy)
        }
        return try await sshAgents.callBack { try await $0.terminal(request) }
    }

    /// Looks steps up in the `--cache-from` of the client that watches.
    package func askImports(_ query: StepQuery) async throws -> CachedSteps? {
        try await sshAgents?.callBack { try await $0.imported(query) }
    }

    /// Nothing is added any more: `deliver` ends when the rest was heard.
    package func finish() {
        let reader = state.withLock { state -> CheckedContinuation<Void, Never>? in
            state.isFinished = true
            return state.takeReader()
        }
        reader?.resume()
    }

    /// Hands batches to `hear`, one after the other, until the end. When `hear` throws nobody listens any more, and
    /// the rest is dropped.
    package func deliver(_ hear: (StageEvents) async throws -> Void) async {
        while let batch = await next() {
            do {
                try await hear(batch)
                let count = batch.events.count { $0.isOutput }
                state.withLock { $0.output.heard += count }
            } catch {
                return state.withLock { state in
                    state.isDeaf = true
                    state.events = []
                    state.made = []
                    state.byteCount = 0
                }
            }
        }
    }

    private func next() async -> StageEvents? {
        while true {
            let (batch, isFinished) = state.withLock { (take(&$0), $0.isFinished || $0.isDeaf) }
            if !batch.events.isEmpty || !batch.made.isEmpty || batch.wait != nil { return batch }
            if isFinished { return nil }
            await wait()
        }
    }

    private func wait() async {
        await withCheckedContinuation { reader in
            let isReady = state.withLock { state -> Bool in
                guard state.events.isEmpty, state.made.isEmpty, state.wait == nil, !state.isFinished, !state.isDeaf
                else { return true }
                state.reader = reader
                return false
            }
            if isReady { reader.resume() }
        }
    }

    private func take(_ state: inout State) -> StageEvents {
        var batch: [BuildEvent] = []
        var byteCount = 0
        while batch.count < Self.batchEventsMax, let event = state.events.first {
            guard batch.isEmpty || byteCount + event.textBytes <= Self.batchBytesMax else { break }
            state.events.removeFirst()
            byteCount += event.textBytes
            batch.append(event)
        }
        state.byteCount -= byteCount
        if state.events.isEmpty {
            // The gap comes after all that was kept.
            note(&state)
            batch += state.events
            state.events = []
            state.byteCount = 0
            defer { state.made = [] }
            return StageEvents(batch, made: state.made, wait: state.wait.take())
        }
        return StageEvents(batch)
    }

    /// Puts a warning where lines are missing.
    private func note(_ state: inout State) {
        guard state.dropped > 0 else { return }
        let text = "\(title): \(state.dropped) log lines dropped: output was faster than it could be sent"
        state.dropped = 0
        state.events.append(.warning(text))
        state.byteCount += text.utf8.count
    }
}

extension EventQueue.State {
    fileprivate mutating func takeReader() -> CheckedContinuation<Void, Never>? {
        defer { reader = nil }
        return reader
    }
}

extension BuildEvent {
    package var isOutput: Bool { if case .stageOutput = self { true } else { false } }

    /// Dropped transfers aren't missed: the next one says it all.
    fileprivate var isLine: Bool {
        switch self {
        case .transferred, .stageProgress: false
        default: true
        }
    }

    package var textBytes: Int {
        switch self {
        case .stageOutput(_, let line, _), .stageProgress(_, let line): line.utf8.count
        case .warning(let text), .detail(let text): text.utf8.count
        default: 0
        }
    }

    fileprivate var cut: BuildEvent {
        let max = EventQueue.lineBytesMax
        return switch self {
        case .stageOutput(let title, let line, let isError) where line.utf8.count > max:
            .stageOutput(title, line: line.cut(toBytes: max), isError: isError)
        case .warning(let text): .warning(text.cut(toBytes: max))
        case .detail(let text): .detail(text.cut(toBytes: max))
        default: self
        }
    }
}
