// Sends a stage's events to all requests that wait for it.
package import MeshProtocol
package import Reports
package import Scheduling
import Stages
import Synchronization

/// `StageLogBroadcaster` reports each event under the title of the request that receives it. A client that reconnects gets the
/// last lines that it missed.
package final class StageLogBroadcaster: Sendable {
    /// `Listener` is a request that receives the events.
    struct Listener: Sendable {
        /// Of its order.
        let number: UInt64
        let title: StageTitle
        let events: EventQueue
    }

    /// `Hearing` tracks which lines one listener has received.
    private struct Hearing {
        let listener: Listener
        /// The first line that it is told.
        let start: Int
        /// Lines of other stages that its queue had taken before.
        let others: Int

        /// How many of the stage's lines were heard when all before `start` were; a line whose answer was lost is not.
        var heardCount: Int { start + max(0, listener.events.output.heard - others) }
    }

    private struct State {
        /// The last to come is last.
        var hearings: [Hearing] = []
        var lines = LastLines()
        var hasBegun = false
        var wait = Scheduler.Wait.nothing
        var recall: (@Sendable () -> Void)?

        mutating func add(_ listener: Listener, from start: Int) {
            hearings.append(Hearing(listener: listener, start: start, others: listener.events.output.taken))
        }
    }

    private let state = Mutex(State())

    init(_ listener: Listener) { state.withLock { $0.add(listener, from: 0) } }

    /// No other node would have the stage sooner. Only the first call counts.
    package func begin() {
        state.withLock { state in
            guard !state.hasBegun else { return }
            state.hasBegun = true
            for listener in state.hearings.map(\.listener) { listener.events.add(.stageStarted(listener.title)) }
        }
    }

    /// - Parameter recall: takes the stage out of the node's queue.
    package func setWait(_ wait: Scheduler.Wait, recall: (@Sendable () -> Void)? = nil) {
        state.withLock { state in
            guard state.wait != wait else { return }
            state.wait = wait
            state.recall = recall
            for hearing in state.hearings { hearing.listener.events.setWait(wait, recall: recall) }
        }
    }

    package func add(_ event: BuildEvent) {
        let listeners = state.withLock { state in
            if event.isOutput { state.lines.add(event) }
            return state.hearings.map(\.listener)
        }
        for listener in listeners { listener.events.add(event.said(of: listener.title)) }
    }

    /// What comes now may be dropped: whoever can wait does. Those who came before the last may be gone already.
    package var isFull: Bool { state.withLock { $0.hearings.last?.listener }?.events.isFull ?? false }

    /// Asks the client that ordered the stage last: after a reconnect, the earlier order's watcher is gone.
    package func askSSHAgent(_ request: SSHRequest) async throws -> [UInt8] {
        guard let agents = state.withLock({ $0.hearings.last?.listener })?.events.sshAgents else {
            throw ForwardedAgents.ClientGone("it has disconnected")
        }
        return try await agents.exchange(request)
    }

    /// Asks the same client as `askSSHAgent`. Nil if it does not answer.
    package func askImports(_ query: StepQuery) async -> CachedSteps? {
        try? await state.withLock { $0.hearings.last?.listener }?.events.askImports(query)
    }

    var hasBegun: Bool { state.withLock { $0.hasBegun } }

    /// What was heard before is not said again, but for the beginning. Who comes when nobody listens is told what nobody heard.
    func open(to listener: Listener) {
        state.withLock { state in
            let (lines, lostCount) = state.hearings.isEmpty ? state.lines.unheard : (lines: [], lostCount: 0)
            state.add(listener, from: state.lines.count - lines.count)
            if state.hasBegun { listener.events.add(.stageStarted(listener.title)) }
            if state.wait != .nothing { listener.events.setWait(state.wait, recall: state.recall) }
            if lostCount > 0 {
                let text = "\(listener.title): \(lostCount) log lines dropped while the connection was down"
                listener.events.add(.warning(text))
            }
            // Under the lock: what is said from now on comes after them.
            for line in lines { listener.events.add(line.said(of: listener.title)) }
        }
    }

    func close(to number: UInt64) {
        state.withLock { state in
            guard let place = state.hearings.firstIndex(where: { $0.listener.number == number }) else { return }
            state.lines.noteHeard(state.hearings.remove(at: place).heardCount)
        }
    }
}

/// `LastLines` buffers a bounded number of a stage's last lines for a client that reconnects.
private struct LastLines {
    static let linesMax = 1_000
    static let bytesMax = 1 << 20

    private var lines: ArraySlice<BuildEvent> = []
    private var byteCount = 0
    /// Of all that were said.
    private(set) var count = 0
    private var heardCount = 0

    mutating func add(_ line: BuildEvent) {
        lines.append(line)
        count += 1
        byteCount += line.textBytes
        while lines.count > Self.linesMax || byteCount > Self.bytesMax, let first = lines.popFirst() {
            byteCount -= first.textBytes
        }
    }

    mutating func noteHeard(_ count: Int) { heardCount = max(heardCount, min(count, self.count)) }

    /// What is left of the lines that nobody heard, and how many are lost.
    var unheard: (lines: ArraySlice<BuildEvent>, lostCount: Int) {
        let kept = lines.suffix(count - heardCount)
        return (kept, count - heardCount - kept.count)
    }
}

extension BuildEvent {
    fileprivate func said(of title: StageTitle) -> BuildEvent {
        switch self {
        case .stageOutput(_, let line, let isError): .stageOutput(title, line: line, isError: isError)
        case .stageProgress(_, let line): .stageProgress(title, line: line)
        default: self
        }
    }
}
