// Reads a caller's history from the mesh's build records, which outlast a restart and are shared by replicas.
import BuildDriver
import BuildRecords
import Digests
import GRPC
import MeshAccess
import MeshProtocol
import PKI
import PeerConnections
import RPC
import Reports
import Stages

/// These records have no provenance and no options of the build.
struct MeshHistory: Sendable {
    /// The newest records of the mesh, among which a caller's are looked for.
    private static let searchedMax = 2_000

    private let environment: BuildEnvironment

    /// - Parameter environment: that of the server's command.
    init(_ environment: BuildEnvironment) { self.environment = environment }

    /// The newest first.
    ///
    /// - Parameter ref: empty for all builds, which come without their logs.
    func records(_ ref: String, of rights: CallerRights) async throws -> [HistoryRecord] {
        guard let client = try environment.openMesh() else { return [] }
        return try await client.run {
            let reader = try await RecordReader(client.links, asking: client.desk()) { _ in }
            var seen: Set<String> = []
            let builds = try await reader.list(BuildFilter(limit: Self.searchedMax)).filter { build in
                guard let origin = build.summary.origin, ref.isEmpty || origin.ref == ref else { return false }
                return Self.isOwn(build.summary, of: rights, server: client) && seen.insert(origin.ref).inserted
            }
            var records = builds.map { Self.record($0.summary) }
            if !ref.isEmpty, let build = builds.first { try await records[0].setLog(Self.log(of: build, reader)) }
            return records
        }
    }

    /// Any client can write any caller into its own records, so only those of the server's identity count.
    private static func isOwn(_ summary: BuildSummary, of rights: CallerRights, server: MeshClient) -> Bool {
        guard PeerIdentity.certified(summary.owner) == server.own.name, summary.origin?.caller == rights.peer else {
            return false
        }
        return rights.tenant.map {
            $0.partition.buildClass == summary.buildClass && $0.scope == summary.scope
        } ?? true
    }

    private static func record(_ summary: BuildSummary) -> HistoryRecord {
        var record = HistoryRecord(ref: summary.origin?.ref ?? "", createdAt: summary.startedAt)
        record.isFromMesh = true
        if summary.outcome != .running { record.completedAt = summary.startedAt + Int64(summary.milliseconds) }
        // buildx names a build by its Dockerfile if it has nothing else.
        let attributes = [
            "filename": summary.origin?.target ?? "", "vcs:source": summary.origin?.source ?? "",
            "vcs:revision": summary.commit,
        ]
        record.attributes = attributes.filter { !$0.value.isEmpty }
        record.failure =
            switch summary.outcome {
            case .running, .succeeded: nil
            case .failed: GRPCStatus(.unknown, summary.error)
            case .cancelled: GRPCStatus(.cancelled, "context canceled")
            case .lost: GRPCStatus(.unknown, "the server of this build stopped reporting")
            }
        let completed = summary.counts.hits + Int(summary.counts.built) + Int(summary.counts.failed)
        record.steps = HistoryRecord.StepCounts(
            total: completed + Int(summary.activeStages) + Int(summary.queuedStages), completed: completed,
            cached: summary.counts.hits)
        return record
    }

    private static func log(of build: RecordReader.Build, _ reader: RecordReader) async throws -> HistoryLog {
        func time(_ milliseconds: Int) -> Int64 {
            (build.summary.startedAt + Int64(min(milliseconds, Int(UInt32.max)))) * 1_000_000
        }
        var log = HistoryLog()
        var vertexes: [String: ProgressVertex] = [:]
        func open(_ stage: String, as name: String, at start: Int) {
            var vertex = ProgressVertex(BlobDigest(of: Array("\(build.summary.id) \(stage)".utf8)))
            vertex.name = HarmlessText.title(name)
            log.append(vertex.open(at: time(start)), isOutput: false)
            vertexes[stage] = vertex
        }
        let stages = try await reader.stages(of: build)
        for stage in stages { open(stage.name, as: "[\(stage.name)] \(stage.instruction)", at: stage.start) }
        open("", as: "Mesh build \(build.summary.id)", at: 0)
        let end = try await reader.log(of: build, stage: nil, follows: false) { entries in
            for entry in entries {
                guard let vertex = vertexes[entry.stage] ?? vertexes[""] else { continue }
                log.append(vertex.log(entry.text, isError: entry.isError, at: time(entry.milliseconds)), isOutput: true)
            }
        }
        func close(_ stage: String, _ outcome: ProgressVertex.Outcome, at end: Int) {
            if let message = vertexes[stage]?.close(outcome, at: time(end)) { log.append(message, isOutput: false) }
        }
        for stage in stages {
            let end = min(stage.start, .max / 2) + min(stage.runMilliseconds, .max / 2)
            switch stage.state {
            case .built, .published: close(stage.name, .done, at: end)
            case .cached: close(stage.name, .cached, at: end)
            case .failed: close(stage.name, .failed(stage.error), at: end)
            case .stopped: close(stage.name, .cancelled, at: end)
            case .waiting, .running, .publishing: break
            }
        }
        close("", .done, at: Int(end.milliseconds))
        return log
    }
}
