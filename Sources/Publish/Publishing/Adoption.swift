// Repeats the choice of a secondary repo's stage before that stage gets its tag in the build's own repo.
import Digests
import Reports
import Solver
import Stages

/// An adoption is a stage that is being copied, with the rule that chose it. It goes ahead only if that rule prefers no
/// stage that was published meanwhile.
struct Adoption: Sendable {
    let id: StageID
    let summary: StageSummary
    let selection: Selection
    let isAncestor: AncestryCheck
    /// The tags that the own repo had when the stage was chosen: none of them was preferred.
    let listed: Set<String>

    /// False when the selection prefers one of `candidates` that was published since. Such a one counts as current if it
    /// has no record: the stage is built then, and its publication checks the commit.
    func isStillChosen(beside candidates: [StageID], reading read: @escaping StageSearch.Read) async throws -> Bool {
        var search = StageSearch(
            selection, among: candidates.filter { !listed.contains($0.description) }, isAncestor: isAncestor,
            isCurrent: { _ in true })
        search.add(summary.published(id, repo: "", isRemote: false, added: nil), repo: 1)
        return try await search.next(reading: read)?.id == id
    }

    /// `stage` is what the own repo has under the tag; nil unless it is this image. Two repos can give one tag to
    /// different variants.
    func accepted(_ stage: PublishedStage?) -> PublishedStage? {
        stage?.facts.imageID == summary.configDigest ? stage : nil
    }
}
