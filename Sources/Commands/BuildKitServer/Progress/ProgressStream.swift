// Holds a build's progress until its `Status` call sends it. A slow reader never slows the build.
import CommandSupport
import DockerfileStages
import Dockerfiles
import GRPC
import Reports
import Synchronization
import Tasks

final class ProgressStream: Sendable {
    private struct State {
        var feed: ProgressFeed
        var waiting: [[UInt8]] = []
        var waitingBytes = 0
        var droppedLines = 0
        var log = HistoryLog()
        var isFinished = false
    }

    /// Beyond this, the output of steps is dropped.
    private static let waitingBytesMax = 16 << 20
    private static let batchBytes = 256 << 10

    private let state: Mutex<State>
    private let wakeups = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let hasReader = SharedAnswer<Void>()

    init(ref: String) { state = Mutex(State(feed: ProgressFeed(ref: ref))) }

    var failedPlace: String? { state.withLock { $0.feed.failedPlace } }

    /// The log is complete once the build has finished, so both are read under one lock.
    var recorded: (log: HistoryLog, isFinished: Bool) { state.withLock { ($0.log, $0.isFinished) } }

    var stepCounts: HistoryRecord.StepCounts { state.withLock { $0.feed.stepCounts } }

    func note(_ event: BuildEvent) {
        let isOutput =
            switch event {
            case .stageOutput, .stageProgress, .transferred: true
            default: false
            }
        let isDropped = state.withLock { state in
            guard isOutput, state.waitingBytes > Self.waitingBytesMax else { return false }
            if case .stageOutput = event { state.droppedLines += 1 }
            return true
        }
        if !isDropped { add(isOutput: isOutput) { $0.step(event, now: $1) } }
    }

    func note(_ findings: [CheckFinding], in source: DockerfileSource) {
        for finding in findings { add { $0.warn(finding, in: source, now: $1) } }
    }

    /// Shows `work` as a vertex of its own.
    func showing<Value>(_ name: String, _ work: () async throws -> Value) async throws -> Value {
        add { $0.begin(name, now: $1) }
        do {
            let value = try await work()
            add { $0.end(name, error: nil, now: $1) }
            return value
        } catch {
            add { $0.end(name, error: error is CancellationError ? "context canceled" : "\(error)", now: $1) }
            throw error
        }
    }

    func transferred(_ byteCount: Int64, in name: String) { add { $0.transferred(byteCount, in: name, now: $1) } }
    func log(_ line: String, in name: String) { add { $0.log(line, in: name, now: $1) } }

    func finish(error: String?) {
        let dropped = state.withLock { $0.droppedLines }
        if dropped > 0 { note(.warning("\(dropped) lines of output were dropped: the client read too slowly")) }
        add { $0.finish(error: error, now: $1) }
        state.withLock { $0.isFinished = true }
        wakeups.continuation.finish()
    }

    /// Returns after `finish`.
    func send(to stream: any GRPCStream) async throws {
        guard hasReader.give(()) else {
            throw GRPCStatus(.alreadyExists, "the build's progress has a reader already")
        }
        for await _ in wakeups.stream {
            let messages = state.withLock { state in
                state.waitingBytes = 0
                return exchange(&state.waiting, with: [])
            }
            // Messages that follow each other read as one, with their repeated fields joined.
            var batch: [UInt8] = []
            for message in messages {
                batch += message
                if batch.count >= Self.batchBytes { try await stream.send(exchange(&batch, with: [])) }
            }
            if !batch.isEmpty { try await stream.send(batch) }
        }
    }

    private func add(isOutput: Bool = false, _ step: (inout ProgressFeed, _ now: Int64) -> [UInt8]?) {
        let isAdded = state.withLock { state in
            guard let message = step(&state.feed, Clock.milliseconds() * 1_000_000) else { return false }
            state.log.append(message, isOutput: isOutput)
            state.waiting.append(message)
            state.waitingBytes += message.count
            return true
        }
        if isAdded { wakeups.continuation.yield() }
    }
}
