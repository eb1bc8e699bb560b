// Defines a repo that can copy a stage from a secondary repo.
package import Digests
package import Fetching
package import Solver
package import Stages

/// This repo can adopt another repo's stage under the same tag, so that the stage need not be built.
package protocol AdoptingRepo: RejectingRepo {
    /// The stages that the build found broken.
    var broken: BrokenStages { get }

    /// A stage of `other` under the name that it would have here; nil when it is gone or broken.
    func inspect(_ id: StageID, of other: SecondaryRepo) async throws -> PublishedStage?

    /// Copies the stage from `other` under the same tag. Nil when it is rejected here, or when `selection` prefers a stage
    /// that was published since the repo had the tags `own`.
    func adopt(
        _ id: StageID, from other: SecondaryRepo, selection: Selection, isAncestor: @escaping AncestryCheck,
        beside own: Set<String>
    ) async throws -> PublishedStage?
}

extension AdoptingRepo {
    package func rejectBroken() async throws -> Bool { try await rejectNoted() }

    package func rejectNoted() async throws -> Bool {
        let stages = broken.take()
        for (stage, reason) in stages { try await reject(stage, reason: reason) }
        return !stages.isEmpty
    }
}
