// A repo that can be told that one of its stages is of no use.
package import Digests
package import Ledgers
package import Solver
package import Stages

package protocol RejectingRepo: StageRepo {
    /// Marks the stage, so that nobody chooses it any more; `reason` is a sentence for people. One that was cleaned away may
    /// come back.
    func reject(_ id: StageID, reason: String) async throws

    /// One listing for each secondary repo; that of one which does not answer is empty.
    func secondaryTags() async throws -> [[String]]

    /// Copies a stage of a secondary repo under the same tag.
    func adopt(_ id: StageID, from repo: Int, selection: Selection) async throws -> PublishedStage?

    /// Reads a stage and changes nothing. Repo 0 is the own one; secondary repos follow.
    func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage?

    /// Rejects the stages that were found broken since the last call; true if there were any.
    func rejectBroken() async throws -> Bool

    /// Tells the ledger which stages were cleaned away from the repo, and has it forget those that were long ago: of one page of
    /// records, which follows `last`. Gives the last record of the page; nil when there are no more.
    func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID?
}
