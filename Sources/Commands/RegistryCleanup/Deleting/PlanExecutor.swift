// Carries out a plan's deletions, batch by batch.
import Registry
import Synchronization
import Tasks

package struct PlanExecutor: Sendable {
    private let deleter: any ManifestDeleter
    private let concurrency: Int

    package init(_ deleter: any ManifestDeleter, concurrency: Int) {
        self.deleter = deleter
        self.concurrency = max(1, concurrency)
    }

    /// The registry protects this manifest, as it does for an immutable tag. Their number has no limit: each run meets the
    /// same ones first.
    static func isRejection(_ error: any Error) -> Bool {
        error is DeletionRejected
            || (error as? RegistryError).map { [.refused, .forbidden, .broken].contains($0.kind) } == true
    }

    private struct Progress {
        var deleted: [Deletion] = []
        var remaining: Set<Deletion.ID> = []
        var failures: [any Error] = []
        var isStopped = false
    }

    /// What waits on a failed deletion is skipped. Requests under way are never cancelled for another's failure, so
    /// `deleted` is all that went.
    package func run(_ plan: CleanupPlan, onDeleted: @escaping @Sendable (Deletion) -> Void = { _ in }) async
        -> (deleted: [Deletion], failures: [any Error])
    {
        let progress = Mutex(Progress())
        for batch in plan.batches {
            _ = try? await mapBounded(batch, atOnce: concurrency) { deletion in
                let isReady = progress.withLock { progress in
                    let isReady =
                        !progress.isStopped && deletion.prerequisites.allSatisfy { !progress.remaining.contains($0) }
                    if !isReady { progress.remaining.insert(deletion.id) }
                    return isReady
                }
                guard isReady else { return }
                do {
                    try Task.checkCancellation()
                    try await deleter.delete(deletion)
                    progress.withLock { $0.deleted.append(deletion) }
                    onDeleted(deletion)
                } catch {
                    progress.withLock {
                        $0.remaining.insert(deletion.id)
                        $0.failures.append(error)
                        if !Self.isRejection(error) { $0.isStopped = true }
                    }
                }
            }
        }
        return progress.withLock { ($0.deleted, $0.failures) }
    }
}
