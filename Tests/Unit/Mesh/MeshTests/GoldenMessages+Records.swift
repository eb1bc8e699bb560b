// Golden values of build records, which nodes also store, and of shells.
import MeshProtocol
import RPC
import Reports
import Stages

@testable import BuildRecords

extension GoldenMessages {
    static var records: [(String, any Message)] {
        var summary = BuildSummary(owner: "a", buildClass: "b", nonce: "c")
        (summary.project, summary.commit, summary.repo, summary.error, summary.cancelledBy) = ("d", "e", "f", "g", "h")
        (summary.startedAt, summary.milliseconds, summary.outcome, summary.isLogTruncated) = (1, 2, .failed, true)
        (summary.counts.built, summary.counts.contentHits, summary.counts.waits[8]) = (4, 5, 6)
        let chunk = RecordChunk(.log, at: 1, bytes: [9])
        var filter = BuildFilter(limit: 5)
        (filter.idPrefix, filter.project, filter.isRunning) = ("a", "b", true)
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
        (reply.input, reply.columns, reply.rows, reply.kind) = ([9], 80, 24, "a")
        var (served, origin, grouped) = (BuildSummary(owner: "a", buildClass: "b", nonce: "c"), BuildOrigin(), since)
        (origin.caller, origin.command, origin.target, origin.source, origin.ref) = ("a", "b", "c", "d", "e")
        (origin.commandStartedAt, origin.tags, origin.links, grouped.isByGroup) = (1, ["f"], ["g"], true)
        served.setOrigin(origin)
        var ofJob = BuildSummary(owner: "a", buildClass: "b", nonce: "c")
        (ofJob.job, ofJob.branch) = ("d", "e")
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
