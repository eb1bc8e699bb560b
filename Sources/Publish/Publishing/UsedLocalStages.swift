// Tracks the local stages that an attempt of a build has used, and checks them for damage if it fails.
import BlobStore
import Digests
import Synchronization

/// The set holds the local stages that were used since the last search. Reusing a stage reads none of its blobs, so
/// damage shows only when a step or an output fails on it. A power cut damages many stages, and a build has few
/// attempts. So one search covers all that were used, and after a find the later attempts verify each stage before they
/// use it.
final class UsedLocalStages: Sendable {
    private let store: Store
    private let images: LocalImages
    private let stages = Mutex<Set<StageID>>([])
    private let hasFoundDamage = Atomic(false)

    init(of images: LocalImages, in store: Store) {
        self.store = store
        self.images = images
    }

    func isUsable(_ summary: StageSummary) throws -> Bool {
        try !hasFoundDamage.load(ordering: .relaxed) || hasDocuments(summary)
    }

    func insert(_ stage: StageID) { stages.withLock { _ = $0.insert(stage) } }

    /// Gives the stages that have lost a document or a layer, and forgets all.
    ///
    /// - Parameter needsTars: a layer also counts as lost if it can't be exported. That check reads its blobs.
    func takeDamaged(needsTars: Bool) throws -> [StageID] {
        let used = stages.withLock { exchange(&$0, with: []) }
        if needsTars {
            let check = LayerCheck(of: store.layers)
            for layer in Set(try used.flatMap { try images.storedSummary($0)?.diffIDs ?? [] }) {
                try check.setAsideUnlessExportable(layer)
            }
        }
        let damaged = try used.filter { try images.summary($0).map(hasDocuments) != true }
        if !damaged.isEmpty { hasFoundDamage.store(true, ordering: .relaxed) }
        return Array(damaged)
    }

    private func hasDocuments(_ summary: StageSummary) throws -> Bool {
        try [summary.manifestDigest, summary.configDigest].allSatisfy { try store.blobs.verifiedSize($0) != nil }
    }
}
