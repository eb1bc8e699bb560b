// A directory for records, and callers and builds to put into it.
import Foundation
import MeshProtocol
import RPC
import Stages
import SystemPackage
import TestSupport

@testable import BuildRecords

final class RecordFixture: Sendable {
    let root = FilePath(TemporaryPath.unique())

    init() throws { try FileManager.default.createDirectory(atPath: root.string, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: root.string) }

    func open(bytes: Int = 1 << 20, at now: Int64 = 0) throws -> ReplicaSet {
        try ReplicaSet(RecordDirectory(path: root), RecordLimits(bytes: bytes, age: .seconds(100)), now: now)
    }

    var files: [String] { (try? FileManager.default.contentsOfDirectory(atPath: root.string).sorted()) ?? [] }
}

/// No timeout passes, however busy the host is.
struct StoppedClock: Clock {
    let now = ContinuousClock.now
    let minimumResolution = Duration.zero

    func sleep(until deadline: ContinuousClock.Instant, tolerance: Duration?) async throws {
        try await Task.sleep(for: .seconds(600))
    }
}

let step = StageTitle(image: "app", name: "RUN1", text: "RUN make", place: "Dockerfile:3")

func caller(_ name: String = "ci", of buildClass: String = "default", admin: Bool = false) -> RecordCaller {
    RecordCaller(PeerIdentity(name: name, role: .client, classes: [buildClass]), isAdministrator: admin)
}

func build(_ number: Int = 0, _ outcome: BuildSummary.Outcome = .running, of buildClass: String = "default")
    -> BuildSummary
{
    var summary = BuildSummary(owner: "ci", buildClass: buildClass, nonce: "\(number)")
    summary.outcome = outcome
    summary.startedAt = Int64(number)
    return summary
}

extension ReplicaSet {
    @discardableResult
    mutating func put(
        _ summary: BuildSummary, _ log: [UInt8] = [], from offset: Int = 0, at now: Int64 = 0, isPrimary: Bool = true
    ) throws -> RecordAnswer {
        try answer(
            .append(summary, [RecordChunk(.log, at: offset, bytes: log)], isPrimary: isPrimary),
            from: caller(of: summary.buildClass), at: now)
    }

    mutating func all(for who: RecordCaller = caller(admin: true)) throws -> [BuildSummary] {
        try answer(.list(BuildFilter(limit: 1_000)), from: who, at: 0).builds
    }

    mutating func log(for who: RecordCaller = caller()) throws -> [UInt8]? {
        try answer(.read(id: build().id, from: RecordChunk(.log, at: 0)), from: who, at: 0).chunks.first?.bytes
    }
}
