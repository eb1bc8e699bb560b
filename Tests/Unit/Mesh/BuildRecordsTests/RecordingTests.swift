// From a build's events to replicas on nodes, and back to a reader.
import MeshProtocol
import NodeState
import RPC
import Reports
import Stages
import Synchronization
import SystemPackage
import TestSupport
import Testing

@testable import BuildRecords

@Suite struct `Recording a build` {
    let mask = SecretMask(values: [Array("hunter22".utf8)])

    @Test func `adds the waits in the client and on the node, over all attempts`() throws {
        var table = StageTable(mask: mask)
        var first = StageAssignment(kind: .run, node: 1, nodeName: "a", digest: nil)
        first.queueTime = .milliseconds(700)
        let events: [(Int, BuildEvent)] = [
            (1_000, .assigned(step, first)), (1_200, .stageStopped(step)),
            (1_300, .assigned(step, StageAssignment(kind: .run, node: 2, nodeName: "b", digest: nil))),
            (1_500, .stageStarted(step)), (4_000, .stageFailed(step, message: "no hunter22")),
        ]
        let entries = events.compactMap { table.step($1, at: $0) }
        let entry = try #require(entries.last)
        #expect((entry.node, entry.attempts, entry.state, entry.error) == ("b", 2, .failed, "no ***"))
        #expect((entry.waitMilliseconds, entry.runMilliseconds) == (1_200, 2_500))
        #expect(table.counts.waits == [0, 0, 0, 1, 0, 0, 0, 0, 0])
    }

    @Test func `does not take its own result for a cache hit when it starts over`() {
        var table = StageTable(mask: mask)
        _ = table.step(.stageRan(step, duration: .seconds(1), layerByteCount: 1), at: 0)
        #expect(table.step(.stepRemembered(step), at: 1) == nil)
        #expect(table.counts.hits == 0)
    }

    @Test func `keeps the stored form of IDs and frames`() {
        #expect(BuildSummary(owner: "a", buildClass: "b", nonce: "c").id == "8badde10c760e9b7")
        let line = LogEntry(stage: "a", text: "b", milliseconds: 3, isError: true)
        #expect(EntryFrames.frame(line) == [0, 0, 10] + line.encoded)
    }

    @Test func `keeps the last lines of a failure beyond the limit`() {
        var (writer, frames) = (LogWriter(mask: mask, bytesMax: 8_000), EntryFrames<LogEntry>())
        let events = (1...2_000).map { BuildEvent.stageOutput(step, line: "\($0)", isError: false) }
        let bytes = (events + [.stageFailed(step, message: "exit 1")]).flatMap { writer.step($0, at: 0) }
        let lines = bytes.flatMap { frames.add([$0]) }.map(\.text)
        #expect(writer.isTruncated && bytes.count <= 9_000 && lines.first == "1")
        #expect(lines.suffix(21) == (1_981...2_000).map { "\($0)" } + ["Error: exit 1"])
    }

    @Test func `gives up the rest of the log for the outcome only when it is late`() throws {
        let recorder = BuildRecorder(build(), mask: mask, clock: MeshClock(ContinuousClock())) { "unused" }
        recorder.note(.warning("longer than a chunk"))
        recorder.finish(.failed, error: "")
        for isLate in [false, true] {
            let next = try recorder.next(after: [RecordChunk(.log, at: 0)], bytesMax: 4, cutsLog: isLate)
            #expect(
                (next.summary.outcome == .failed, next.summary.isLogTruncated, next.isLast) == (isLate, isLate, isLate))
        }
    }

    @Test(arguments: ["a", "b"])
    func `is counted once when one of two nodes refuses`(full: String) async throws {
        let fixture = try RecordFixture()
        defer { withExtendedLifetime(fixture) {} }
        let set = Mutex(try fixture.open())
        let nodes = ["a", "b"].map { NodePlace(name: $0, address: PeerAddress(host: "localhost", port: 1)) }
        let call: RecordCall = { node, query in
            guard node.name == full else { return try set.withLock { try $0.answer(query, from: caller(), at: 0) } }
            try await waitUntil("the other node has it") { !fixture.files.isEmpty }
            throw TransientNodeError("its disk is full")
        }
        let recorder = BuildRecorder(build(), mask: mask, clock: MeshClock(StoppedClock())) { "unused" }
        recorder.finish(.succeeded, error: "")
        #expect(await RecordReplicator(recorder, nodes: { nodes }, call: call, cancel: {}).flush() == nil)
        #expect(set.withLock { $0.metrics.builds } == [.succeeded: 1])
    }

    @Test func `copies all of a long log to the node that replaces a replica`() async throws {
        let fixture = try RecordFixture()
        defer { withExtendedLifetime(fixture) {} }
        let nodes = (0..<3).map { NodePlace(name: "\($0)", address: PeerAddress(host: "localhost", port: 1)) }
        let limits = RecordLimits(bytes: 1 << 30, age: .seconds(100))
        let stores = nodes.map {
            RecordStore(at: fixture.root.appending($0.name), limits: limits, now: { 0 }, refusal: { _ in nil })
        }
        let down = Mutex<Set<String>>([])
        let call: RecordCall = { node, query in
            guard let index = nodes.firstIndex(of: node), !down.withLock({ $0.contains(node.name) }) else {
                throw TransientNodeError("down")
            }
            return try await stores[index].answer(RecordQuery(encoded: query.encoded), from: caller())
        }
        let clock = MeshClock(ContinuousClock())
        var spools = 0
        let recorder = BuildRecorder(build(), mask: mask, clock: clock) {
            spools += 1
            return fixture.root.appending("spool-\(spools)")
        }
        let padding = String(repeating: "x", count: 30_000)
        for number in 0..<50 {
            recorder.note(.stageOutput(step, line: "\(number) hunter22 " + padding, isError: false))
        }
        let reader = RecordReader(nodes, call: call, clock: clock) { _ in }
        async let _: Void = RecordReplicator(recorder, nodes: { nodes }, call: call, cancel: {}).run()
        try await waitUntil("there are two replicas") { (try? await reader.find(build().id))?.replicas.count == 2 }
        let first = try await reader.find(build().id)
        down.withLock { $0 = Set(first.replicas.map(\.name)) }
        recorder.finish(.succeeded, error: "")
        try await waitUntil("the third node has it") {
            (try? await reader.find(build().id))?.summary.outcome == .succeeded
        }
        var lines: [String] = []
        _ = try await reader.log(of: first, stage: "app", follows: true) { lines += $0.map(\.text) }
        #expect(lines == (0..<50).map { "\($0) *** " + padding })
    }
}
