// A worker for tests that never run a stage.
import Digests
import Reports
import Solver
import Stages

/// The machine never asks a worker itself.
struct NoWorker: WorkerLink {
    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] { [:] }
    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws { throw CancellationError() }
}
