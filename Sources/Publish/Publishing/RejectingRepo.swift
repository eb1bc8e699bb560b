// Defines a repo in which unusable stages can be rejected.
package import Digests
package import Ledgers
package import Solver

/// This repo can mark a stage so that no build chooses it again, and can tell the ledger which stages it has lost.
package protocol RejectingRepo: StageRepo {
    /// Nil for `:local`, which has no service tags.
    var importTags: (any ImportTags)? { get }

    /// The tags that name no stage, by the last listing and without a request. None for `:local`.
    func otherTags() async -> Set<String>

    /// Marks the stage, so that nobody chooses it any more; `reason` is a sentence for people. One that was cleaned away may
    /// come back.
    func reject(_ id: StageID, reason: String) async throws

    /// Tells the ledger which stages were cleaned away from the repo, and has it forget those that were long ago: of one page of
    /// records, which follows `last`. Gives the last record of the page; nil when there are no more.
    func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID?
}
