// The attempts that the dashboard's timeline draws.
import Reports
import Stages
import Testing

@testable import BuildRecords

@Suite struct `The spans of a stage` {
    private let ran = BuildEvent.stageRan(step, duration: .zero, layerByteCount: nil)

    private func assigned(_ node: String, queued: Int = 0, _ kind: StageAssignment.Kind = .run) -> BuildEvent {
        var assignment = StageAssignment(kind: kind, node: 1, nodeName: node, digest: nil)
        assignment.queueTime = .milliseconds(queued)
        return .assigned(step, assignment)
    }

    private func entry(_ events: KeyValuePairs<Int, BuildEvent>) -> StageEntry? {
        var table = StageTable(mask: SecretMask(values: []))
        return events.compactMap { table.step($1, at: $0, log: $0..<$0 + 1) }.last
    }

    @Test func `keep an attempt on a lost node, which is no waiting time`() {
        let found = entry([
            10: assigned("a", queued: 4), 11: .stageStarted(step), 50: .stageStopped(step),
            52: assigned("b", queued: 46),
            53: .stageStarted(step), 90: ran, 91: assigned("", .publish),
        ])
        #expect(
            found?.spans == [
                StageSpan(outcome: .interrupted, node: "a", start: 11, end: 50, wait: 5),
                StageSpan(outcome: .succeeded, node: "b", start: 53, end: 90, wait: 3),
                StageSpan(isPublication: true, start: 91),
            ])
        #expect([found?.waitMilliseconds, found?.logStart, found?.logEnd] == [8, 10, 92])
    }

    @Test func `get their node from an assignment that follows the start`() {
        let found = entry([1: .stageStarted(step), 2: assigned("a"), 5: ran])
        #expect(found?.spans == [StageSpan(outcome: .succeeded, node: "a", start: 1, end: 5)])
    }

    @Test func `leave out a copy that starts only after the result`() {
        let found = entry([1: assigned("a"), 2: .stageStarted(step), 3: assigned("b"), 5: ran, 6: .stageStarted(step)])
        #expect(found?.spans == [StageSpan(outcome: .succeeded, node: "a", start: 2, end: 5, wait: 1)])
        #expect(found?.state == .built)
    }

    @Test func `include a cache hit only if it was assigned`() {
        #expect(entry([1: .stepRemembered(step)])?.spans == [])
        let late = entry([1: assigned("a"), 9: .stepRemembered(step)])
        #expect(late?.spans == [StageSpan(outcome: .succeeded, node: "a", start: 9, end: 9, wait: 8)])
    }

    @Test func `are read past the entries of images`() {
        var frames = EntryFrames<StageEntry>()
        let stage = StageEntry(name: "a/b", spans: [StageSpan()])
        #expect(
            frames.add(EntryFrames.frame(ImageEntry(name: "a", needs: ["c"])) + EntryFrames.frame(stage)) == [stage])
    }
}
