// Keeps a cleanup from deleting the images of builds that run beside it (Publishing.md#builds-during-a-cleanup).
import Digests
import Images
package import Publishing
import Registry
import Solver

package struct DeletionGuard: Sendable {
    /// Lists all repos again, and gives what is left of a plan if the pinned stages stay, and every tag written since.
    package typealias Replan = (CleanupPlan, _ pinned: Set<String>) async throws -> CleanupPlan

    private let marks: CleanupMarks

    package init(_ marks: CleanupMarks) { self.marks = marks }

    /// The part of `plan` that no build needs. Builds avoid its stages from now on.
    package func narrow(_ plan: CleanupPlan, replan: Replan) async throws -> CleanupPlan {
        guard !plan.batches.isEmpty else { return plan }
        let marked = Self.stages(of: plan)
        let narrowed = try await replan(plan, try await marks.mark(marked))
        let deleted = Self.stages(of: narrowed)
        if let stage = deleted.subtracting(marked).min() {
            throw CleanupError("the stage \(stage) changed during the cleanup, so nothing is deleted: run it again")
        }
        try await marks.spare(marked.subtracting(deleted))
        return narrowed
    }

    /// `deleter`, until the marks expire.
    package func limiting(_ deleter: any ManifestDeleter) -> any ManifestDeleter {
        LimitedDeleter(deleter: deleter, marks: marks)
    }

    /// Whether a deletion that failed with `error` may still happen. Its marks must stay then.
    package static func isInDoubt(_ error: any Error) -> Bool {
        switch error {
        case let error as RegistryError: [nil, 502, 504].contains(error.status)
        case let error as CleanupError: error.isUnanswered
        default: error is CancellationError
        }
    }

    /// The tags of the stages, and the digests of their manifests: a build may publish the same bytes under a new tag.
    private static func stages(of plan: CleanupPlan) -> Set<String> {
        Set(plan.batches.joined().flatMap(\.tags).filter(TagListing.isStageOrIndex))
            .union(plan.inventory.repos.all.flatMap(plan.deletedImages).map(\.description))
    }
}

private struct LimitedDeleter: ManifestDeleter {
    let deleter: any ManifestDeleter
    let marks: CleanupMarks

    func delete(_ deletion: Deletion) async throws {
        try marks.checkDeadline()
        try await deleter.delete(deletion)
    }
}
