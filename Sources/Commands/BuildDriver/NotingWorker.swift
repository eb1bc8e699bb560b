// Wraps a worker, and records which nodes hold the layers of each request before the worker gets it.
import Digests
import Reports
import Scheduling
import Solver
import Stages

/// This process may have to fetch a request's layers, for itself or for the worker's node, so `note` is called first.
struct NotingWorker: WorkerLink {
    let worker: any WorkerLink
    let note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void
    /// False for a server's own store, whose steps are in no caller's scope.
    var hasSteps = true

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        hasSteps ? try await worker.remembered(steps) : [:]
    }

    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport { try await worker.caches(query) }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        for request in shard { note(request.holders) }
        try await worker.perform(shard, report: report, progress: progress)
    }
}
