// The slot time and the bytes that a client records.
import MeshProtocol
import RPC
import Reports
import Stages
import SystemPackage
import Testing

@testable import BuildRecords

@Suite struct `Measuring usage` {
    private let started = BuildEvent.stageStarted(step)
    private let stopped = BuildEvent.stageStopped(step)
    private let ran = BuildEvent.stageRan(step, duration: .seconds(1), layerByteCount: 700)

    private func assigned(to node: String, as kind: StageAssignment.Kind = .run) -> BuildEvent {
        .assigned(step, StageAssignment(kind: kind, node: 1, nodeName: node, digest: nil))
    }

    private func measure(_ events: [(Int, BuildEvent)], at now: Int = 10_000) -> BuildCounts {
        var meter = UsageMeter()
        for (time, event) in events { meter.step(event, at: time) }
        var counts = BuildCounts()
        meter.write(to: &counts, at: now)
        return counts
    }

    @Test func `adds stopped and failed attempts without their waits`() {
        let counts = measure([
            (0, assigned(to: "a")), (100, started), (400, stopped), (500, assigned(to: "b")), (1_000, started),
            (3_000, .stageFailed(step, message: "exit 1")),
        ])
        #expect(counts.slotMilliseconds == 2_300)
        #expect(counts.builtBytes == 0 && counts.hasUsage)
    }

    @Test func `adds both copies of a slow step`() {
        let counts = measure([
            (0, assigned(to: "a")), (0, started), (900, assigned(to: "b")), (1_000, started), (1_500, ran),
            (1_600, stopped),
        ])
        #expect(counts.slotMilliseconds == 2_000)
        #expect(counts.builtBytes == 700)
    }

    @Test func `keeps counting a step whose copy was refused`() {
        let counts = measure([
            (0, assigned(to: "a")), (0, started), (100, assigned(to: "b")), (200, stopped), (900, ran),
        ])
        #expect(counts.slotMilliseconds == 900)
    }

    @Test func `counts an attempt that has no end until now`() {
        #expect(measure([(0, assigned(to: "a")), (100, started)], at: 600).slotMilliseconds == 500)
    }

    @Test func `counts from a start that precedes the assignment, and ignores its repetition`() {
        let counts = measure([(100, started), (150, assigned(to: "a")), (300, started), (600, ran)])
        #expect(counts.slotMilliseconds == 500)
    }

    @Test func `takes no slot time for the client's host or a publication`() {
        let counts = measure([
            (0, assigned(to: "")), (0, started), (900, ran), (900, assigned(to: "a", as: .publish)), (950, started),
        ])
        #expect(counts.slotMilliseconds == 0)
        #expect(counts.builtBytes == 700)
    }

    @Test func `survives false sizes from a node`() {
        let huge = BuildEvent.stageRan(step, duration: .zero, layerByteCount: Int64.max)
        let negative = BuildEvent.stageRan(step, duration: .zero, layerByteCount: -5)
        #expect(measure([(0, huge), (0, huge), (0, negative)]).builtBytes == UInt64(Int64.max))
    }

    @Test func `reaches the summary that nodes decode`() throws {
        let recorder = BuildRecorder(build(), mask: SecretMask(values: []), clock: MeshClock(StoppedClock())) {
            "unused"
        }
        recorder.note(ran)
        var summary = try recorder.next(after: [], bytesMax: 1, cutsLog: false).summary
        #expect(summary.counts.builtBytes == 700 && summary.counts.hasUsage)
        summary.counts.slotMilliseconds = 5
        summary.isTenantVerified = true
        let decoded = try BuildSummary(encoded: summary.encoded)
        #expect(decoded == summary)
    }
}
