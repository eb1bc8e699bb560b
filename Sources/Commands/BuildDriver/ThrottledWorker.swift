// Keeps the builds of a server within the 256 RPCs that a node before protocol version 8 serves at once on a link.
import Digests
import Reports
import Solver
import Stages
import Tasks

struct ThrottledWorker: WorkerLink {
    /// By node. Lookups must not wait behind steps, and the rest of the 256 is left to polls, records and layers.
    struct Limits: Sendable {
        fileprivate let steps = SingleFlight<String>(width: 128)
        fileprivate let lookups = SingleFlight<String>(width: 32)
    }

    let worker: any WorkerLink
    let node: String
    let limits: Limits

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        try await limits.lookups.run(node) { try await worker.remembered(steps) }
    }

    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport {
        try await limits.lookups.run(node) { try await worker.caches(query) }
    }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        try await limits.steps.run(node) { try await worker.perform(shard, report: report, progress: progress) }
    }
}
