// Records of stages that the repo has lost: they count no more until their tags are back, and are forgotten in time.
import Digests
import Ledgers
import Locks
import Solver
import Tasks

/// What became of one page of records.
struct SweptPage {
    /// Records that count no more.
    let count: Int
    /// The page's last record; nil when there are no more.
    let last: StageID?
}

extension PublishProtocol {
    /// Tags that are asked for at once.
    private static let sweptAtOnce = 8

    /// Of the records that follow `last`, one page: what is tagged there and the repo has no more, as of `listing`, counts no
    /// more. A repo that does not say that it is this ledger's may be an empty disk in its place: nothing is written for that.
    func sweep(_ records: any ListedLedger, _ listing: TagListing, after last: StageID?) async throws -> SweptPage {
        guard let epoch = try await records.epoch(), listing.others.contains(Self.ledgerTagPrefix + epoch) else {
            return SweptPage(count: 0, last: nil)
        }
        let page = try await records.page(after: last.map { LedgerCursor(after: $0) })
        let unlisted = page.publications.filter { !listing.contains($0.id) }
        // First: a full ledger lets nothing be noted, and may forget.
        try await forget(unlisted, records, listing)
        let swept = try await mapBounded(unlisted.filter { $0.state == .tagged }, atOnce: Self.sweptAtOnce) {
            try await noteCleaned($0, records)
        }
        return SweptPage(count: swept.count { $0 }, last: page.next?.last)
    }

    /// What was rejected has to be known for as long as the repo has a tag of it. The ledger itself keeps what counted not long
    /// ago, and is not asked about what was published since.
    private func forget(_ unlisted: [Publication], _ records: any ListedLedger, _ listing: TagListing) async throws {
        let latest = now() - QuietNote.span
        let over = unlisted.filter {
            !$0.state.isUsable && $0.id.timestamp < latest && !listing.isRejected($0.id)
        }
        if !over.isEmpty { try await records.forget(over.map(\.id)) }
    }

    /// A listing may lag behind, and another build may be about to bring the tag back: it is asked for under the lock.
    private func noteCleaned(_ publication: Publication, _ records: any Ledger) async throws -> Bool {
        try await locks.holding(project: project, digest: publication.id.digest) { _ in
            guard try await tags.tagged(publication.id) == nil else { return false }
            return try await records.mark(publication, as: .cleaned) == .cleaned
        }
    }

    /// Has one count again that was cleaned away; nil where it was not, or has no tag. Another host may have missed the tag
    /// that this one sees: it looked before the tag came back, or in a registry of its own that is called the same.
    func bringBack(_ known: Publication, _ version: PublicationList.Version) async throws -> Proposed? {
        guard known.state == .cleaned, try await tags.tagged(known.id) == known.manifest else { return nil }
        var back = known
        back.state = .tagged
        return try await ledger.append(back, on: version, clock: clock)
    }
}
