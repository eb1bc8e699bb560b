// A worker that shares the steps which ignore the cache with the other builds of a server.
import Digests
import Reports
import Scheduling
import Solver
import Stages
import Synchronization
import Tasks

struct FreshStepWorker: WorkerLink {
    /// Brings a layer from the named node to the worker's host.
    typealias Fetch = @Sendable (LayerID, _ node: String) async throws -> Void

    let worker: any WorkerLink
    /// Empty for this host.
    let node: String
    let steps: FreshSteps
    let build: Int
    let partition: CachePartition?
    let fetch: Fetch

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        try await worker.remembered(steps)
    }

    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport { try await worker.caches(query) }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        guard shard.contains(where: \.ignoresCache) else {
            return try await worker.perform(shard, report: report, progress: progress)
        }
        let layers = Mutex<[StageIndex: LayerID?]>([:])
        for (number, order) in shard.enumerated() {
            try await perform(alone: order.filled(by: layers.withLock { $0 }), report) { event in
                switch event {
                case .made(_, let result):
                    layers.withLock { $0[order.stage] = .some(result.layer) }
                    progress(.made(number, result))
                case .waiting(_, let wait, let recall): progress(.waiting(number, wait, recall: recall))
                case .inputTransfer, .began: progress(event)
                }
            }
        }
    }

    private func perform(
        alone order: ExecRequest, _ report: @escaping @Sendable (BuildEvent) -> Void,
        _ progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        // Each build empties its cache mounts for itself, and would not find another build's writes in them. Secrets are
        // in no key, and a changed one is a common reason to ignore the cache.
        guard order.ignoresCache, order.cacheNeeds.isEmpty, !order.work.hasSecrets, order.work.sshAgents.isEmpty,
            let digest = order.digest,
            let inputs = order.step(making: nil)
        else { return try await worker.perform([order], report: report, progress: progress) }
        let key = FreshSteps.Key(digest: StepScope.key(of: digest, partition?.name ?? ""), inputs: inputs)
        if let result = try await sharedResult(of: key, progress) { return progress(.made(0, result)) }
        do {
            try await worker.perform([order], report: report) { event in
                if case .made(_, let result) = event { steps.finish(key, of: build, with: result, on: node) }
                progress(event)
            }
        } catch {
            if error is StageRecalled { steps.move(key, of: build) } else { steps.abandon(key, of: build) }
            throw error
        }
    }

    /// Nil when this build is to run the step.
    private func sharedResult(of key: FreshSteps.Key, _ progress: (StageProgress) -> Void) async throws -> StageResult?
    {
        var hasWaited = false
        while true {
            try Task.checkCancellation()
            switch steps.turn(of: build, at: key) {
            case .run:
                if hasWaited { progress(.waiting(0, .nothing)) }
                return nil
            case .wait(let change):
                progress(.waiting(0, .otherBuild))
                await change.wait(atMost: FreshSteps.moveTime)
            case .take(let shared, let holder):
                progress(.waiting(0, .otherBuild))
                if let layer = shared.layer, (try? await fetch(layer, holder)) == nil { break }
                var result = StageResult(layer: shared.layer, pulledFrom: nil, duration: .zero, isCached: true)
                result.record = shared.record
                return result
            }
            hasWaited = true
        }
    }
}
