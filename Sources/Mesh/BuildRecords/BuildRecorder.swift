// The client's original of a build's record. It takes events from any thread, and never waits for a node.
package import MeshProtocol
package import RPC
package import Reports
import Synchronization
package import SystemPackage

package final class BuildRecorder: Sendable {
    private struct State {
        var summary: BuildSummary
        var stages: StageTable
        var log: LogWriter
        var usage = UsageMeter()
        var spools: [RecordStream: StreamSpool] = [:]

        mutating func add(_ entry: StageEntry?) { if let entry { spools[.stages]?.append(EntryFrames.frame(entry)) } }
    }

    let id: String
    let clock: MeshClock
    private let start: Duration
    private let backlog: @Sendable () -> Int
    private let state: Mutex<State>

    /// - Parameters:
    ///   - backlog: ready stages that have no node yet, and so no event.
    ///   - spool: gives unused paths, which the caller removes.
    package init(
        _ summary: BuildSummary, images: [ImageEntry] = [], mask: SecretMask, clock: MeshClock,
        backlog: @escaping @Sendable () -> Int = { 0 }, spool: () -> FilePath
    ) {
        self.backlog = backlog
        id = summary.id
        self.clock = clock
        start = clock.now()
        var first = State(summary: summary, stages: StageTable(mask: mask), log: LogWriter(mask: mask))
        for stream in RecordStream.allCases { first.spools[stream] = StreamSpool(at: spool()) }
        for image in images { first.spools[.stages]?.append(EntryFrames.frame(image)) }
        state = Mutex(first)
    }

    private var now: Int { (clock.now() - start).milliseconds }

    package func note(_ event: BuildEvent) {
        state.withLock { state in
            guard state.summary.outcome == .running else { return }
            let now = now
            let offset = state.spools[.log]?.count ?? 0
            let lines = state.log.step(event, at: now)
            state.add(state.stages.step(event, at: now, log: offset..<offset + lines.count))
            state.usage.step(event, at: now)
            if !lines.isEmpty { state.spools[.log]?.append(lines) }
        }
    }

    /// For secrets that become known during the build.
    package func replaceMask(by mask: SecretMask) {
        state.withLock {
            $0.stages.mask = mask
            $0.log.mask = mask
        }
    }

    /// Nil unless `weft mesh cancel` has reached the build.
    package var cancelledBy: String? {
        state.withLock { $0.summary.cancelledBy.isEmpty ? nil : $0.summary.cancelledBy }
    }

    func noteCancellation(by name: String) { state.withLock { $0.summary.cancelledBy = name } }

    package func finish(_ outcome: BuildSummary.Outcome, error: String) {
        state.withLock { state in
            state.summary.outcome = outcome
            state.summary.error = state.log.mask.masked(error)
            state.summary.milliseconds = UInt32(clamping: now)
        }
    }

    /// What follows the `ends` of a replica. The outcome goes with the last bytes, so a replica that has it is complete.
    ///
    /// - Parameter cutsLog: the log ends with this chunk.
    func next(after ends: [RecordChunk], bytesMax: Int, cutsLog: Bool) throws -> (
        summary: BuildSummary, chunks: [RecordChunk], isLast: Bool
    ) {
        let backlog = backlog()
        return try state.withLock { state in
            let chunks = try ends.map { end in
                let bytes = try state.spools[end.stream]?.read(from: end.offset) ?? []
                return RecordChunk(end.stream, at: end.offset, bytes: Array(bytes.prefix(bytesMax)))
            }
            let behind = chunks.filter { $0.offset + $0.bytes.count < state.spools[$0.stream]?.count ?? 0 }.map(
                \.stream)
            let isCut = cutsLog && behind == [.log]
            let isLast = behind.isEmpty || isCut
            var summary = state.summary
            summary.counts = state.stages.counts
            summary.isLogTruncated = state.log.isTruncated || isCut
            if summary.outcome == .running {
                summary.milliseconds = UInt32(clamping: now)
                summary.activeStages = UInt32(clamping: state.stages.count(.running) + state.stages.count(.publishing))
                summary.queuedStages = UInt32(clamping: state.stages.count(.waiting) + backlog)
            }
            let end = Int(summary.milliseconds)
            state.usage.write(to: &summary.counts, at: end)
            if !isLast { summary.outcome = .running }
            return (summary, chunks, isLast)
        }
    }
}
