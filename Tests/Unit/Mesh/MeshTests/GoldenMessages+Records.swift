// Golden values of build records, which nodes also store, and of shells.
import MeshProtocol
import RPC
import Reports
import Stages

@testable import BuildRecords

extension GoldenMessages {
    static var records: [(String, any Message)] {
        var summary = BuildSummary(owner: "a", buildClass: "b", nonce: "c")
        summary.project = "d"
        summary.commit = "e"
        summary.repo = "f"
        summary.error = "g"
        summary.cancelledBy = "h"
        summary.startedAt = 1
        summary.milliseconds = 2
        summary.outcome = .failed
        summary.isLogTruncated = true
        summary.counts.built = 4
        summary.counts.contentHits = 5
        summary.counts.waits[8] = 6
        let chunk = RecordChunk(.log, at: 1, bytes: [9])
        var filter = BuildFilter(limit: 5)
        filter.idPrefix = "a"
        filter.project = "b"
        filter.isRunning = true
        let stage = StageEntry(
            name: "a", instruction: "b", place: "c", digest: "d", node: "e", hit: "f", missReason: "g", error: "h",
            state: .failed,
            attempts: 1, start: 2, waitMilliseconds: 3, runMilliseconds: 4, publishMilliseconds: 5, bytes: 6)
        let span = StageSpan(
            outcome: .failed, isPublication: true, node: "a", start: 1, end: 2, wait: 3, predecessor: "b",
            followsPublication: true)
        var since = BuildFilter(limit: 0)
        since.startedSince = 7
        var reply = TerminalReply(.open)
        reply.input = [9]
        reply.columns = 80
        reply.rows = 24
        reply.kind = "a"
        var (served, origin, grouped) = (BuildSummary(owner: "a", buildClass: "b", nonce: "c"), BuildOrigin(), since)
        origin.caller = "a"
        origin.command = "b"
        origin.target = "c"
        origin.source = "d"
        origin.ref = "e"
        origin.commandStartedAt = 1
        origin.tags = ["f"]
        origin.links = ["g"]
        grouped.isByGroup = true
        served.setOrigin(origin)
        var ofJob = BuildSummary(owner: "a", buildClass: "b", nonce: "c")
        ofJob.job = "d"
        ofJob.branch = "e"
        return [
            ("record.job", RecordAnswer(builds: [ofJob])),
            ("record.origin", RecordAnswer(builds: [served])),
            ("record.groups", RecordQuery.list(grouped)),
            ("record.append", RecordQuery.append(summary, [chunk], isPrimary: true)),
            ("record.answer", RecordAnswer(builds: [summary], chunks: [chunk])),
            ("record.list", RecordQuery.list(filter)),
            ("record.read", RecordQuery.read(id: "a", from: RecordChunk(.stages, at: 2))),
            ("record.cancel", RecordQuery.cancel(id: "a")),
            ("record.stage", stage),
            ("record.spans", StageEntry(name: "a", spans: [span], logStart: 1, logEnd: 2)),
            ("record.image", ImageEntry(name: "a", needs: ["b"])),
            ("record.viewer", RecordQuery.forViewer(token: "a", .list(since))),
            ("usage.query", UsageQuery(start: 1, minutes: 2, count: 3)),
            ("usage.answer", NodeUsage(diskBytes: 1, freeBytes: 2, servedBytes: [0, 3])),
            ("record.line", LogEntry(stage: "a", text: "b", milliseconds: 3, isError: true)),
            ("terminal.open", TerminalRequest.open(notice: "a")),
            ("terminal.read", TerminalRequest.read),
            ("terminal.write", TerminalRequest.write([9])),
            ("terminal.reply", reply),
            (
                "events.progress",
                StageEvents([.stageProgress(StageTitle(image: "a", name: "", text: "", place: ""), line: "b")])
            ),
        ]
    }
}
