// Build records as JSON. Other clients wrote them, so every text loses its control characters.
import CommandSupport
import MeshProtocol
import NodeState
import Reports

private func clean(_ text: String) -> String { HarmlessText.title(text) }
private func cleanOrNil(_ text: String) -> String? { text.isEmpty ? nil : clean(text) }
/// A build with a node's certificate has a dot before the node's name.
private func identity(_ name: String) -> String { clean(name.hasPrefix(".") ? "node:" + name.dropFirst() : name) }

package struct BuildRow: Encodable {
    package let id: String
    package let owner: String
    package let `class`: String
    package let project: String
    package let commit: String
    package let repo: String
    package let started: String
    package let milliseconds: Int
    package let outcome: String
    package let error: String?
    package let cancelledBy: String?
    package let built: Int
    package let cached: Int
    package let failed: Int
    package let activeStages: Int
    package let queuedStages: Int
    package let logTruncated: Bool
    package let replicas: [String]
    /// The one that is furthest.
    package let bestReplica: String?
    package let stages: [StageRow]?

    package init(_ build: RecordReader.Build, stages: [StageEntry]? = nil) {
        let summary = build.summary
        (id, owner, self.class) = (summary.id, identity(summary.owner), clean(summary.buildClass))
        (project, commit, repo) = (clean(summary.project), clean(summary.commit), clean(summary.repo))
        (started, milliseconds) = (Clock.text(summary.startedAt / 1_000), Int(summary.milliseconds))
        (outcome, error) = ("\(summary.outcome)", cleanOrNil(summary.error))
        cancelledBy = cleanOrNil(identity(summary.cancelledBy))
        (built, cached, failed) = (Int(summary.counts.built), summary.counts.hits, Int(summary.counts.failed))
        (logTruncated, replicas) = (summary.isLogTruncated, build.replicas.map { clean($0.name) }.sorted())
        let isRunning = summary.outcome == .running
        (activeStages, queuedStages) = isRunning ? (Int(summary.activeStages), Int(summary.queuedStages)) : (0, 0)
        bestReplica = build.replicas.first?.name
        self.stages = stages?.map(StageRow.init)
    }
}

package struct StageRow: Encodable {
    package let name: String
    package let instruction: String
    package let place: String
    package let digest: String?
    package let state: String
    package let node: String?
    package let attempts: Int
    package let startMilliseconds: Int
    package let waitMilliseconds: Int
    package let runMilliseconds: Int
    package let publishMilliseconds: Int
    package let bytes: Int
    package let cacheHit: String?
    package let missReason: String?
    package let error: String?

    package init(_ entry: StageEntry) {
        (name, instruction, place) = (clean(entry.name), clean(entry.instruction), clean(entry.place))
        (digest, state, node) = (cleanOrNil(entry.digest), "\(entry.state)", cleanOrNil(entry.node))
        (attempts, startMilliseconds, bytes) = (entry.attempts, entry.start, entry.bytes)
        (waitMilliseconds, runMilliseconds) = (entry.waitMilliseconds, entry.runMilliseconds)
        publishMilliseconds = entry.publishMilliseconds
        (cacheHit, missReason, error) = (cleanOrNil(entry.hit), cleanOrNil(entry.missReason), cleanOrNil(entry.error))
    }
}
