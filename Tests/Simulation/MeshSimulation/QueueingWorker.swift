// A worker whose steps are sometimes queued behind those of other clients, and can be recalled from there.
import Digests
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

struct QueueingWorker: WorkerLink {
    let worker: any WorkerLink
    let world: SimulatedWorld

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        try await worker.remembered(steps)
    }

    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport { try await worker.caches(query) }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        let layers = Mutex<[StageIndex: LayerID?]>([:])
        for (number, order) in shard.enumerated() {
            if world.chance(30) { try await queue(order, number, progress) }
            try await worker.perform([order.filled(by: layers.withLock { $0 })], report: report) { event in
                guard case .made(_, let result) = event else { return progress(event) }
                layers.withLock { $0[order.stage] = .some(result.layer) }
                progress(.made(number, result))
            }
        }
    }

    /// A recall during the last pause comes too late.
    private func queue(_ order: ExecRequest, _ number: Int, _ progress: (StageProgress) -> Void) async throws {
        let isRecalled = Mutex(false)
        progress(.waiting(number, .slot, recall: { isRecalled.withLock { $0 = true } }))
        for _ in 0...world.below(30) {
            if isRecalled.withLock({ $0 }) {
                world.say("\(order.title) leaves its queue")
                throw StageRecalled()
            }
            try await world.clock.sleep(for: .milliseconds(100))
        }
        progress(.waiting(number, .nothing))
    }
}
