// Marks the records of stages that the repo has lost as cleaned, and has the ledger forget old ones.
import Digests
import Ledgers
import Locks
import Solver
import Tasks

/// This is the result of sweeping one page of records.
struct SweptPage {
    /// The number of records that were marked as cleaned.
    let count: Int
    /// The page's last record; nil when there are no more.
    let last: StageID?
}

extension PublishProtocol {
    /// Tags that are asked for at once.
    private static let sweptAtOnce = 8

    /// Sweeps the page of records after `last`: tagged ones that the repo no longer has are marked as cleaned. A repo
    /// without this ledger's tag may be an empty disk in its place, so nothing is written for it.
    func sweep(_ records: any ListedLedger, _ listing: TagListing, after last: StageID?) async throws -> SweptPage {
        guard let epoch = try await records.epoch(), listing.others.contains(Self.ledgerTagPrefix + epoch) else {
            return SweptPage(count: 0, last: nil)
        }
        let page = try await records.page(after: last.map { LedgerCursor(after: $0) })
        let unlisted = page.publications.filter { !listing.contains($0.id) }
        // This comes first: a full ledger refuses marks, but can still delete.
        try await forget(unlisted, records, listing)
        let swept = try await mapBounded(unlisted.filter { $0.state == .tagged }, atOnce: Self.sweptAtOnce) {
            try await noteCleaned($0, records)
        }
        return SweptPage(count: swept.count { $0 }, last: page.next?.last)
    }

    /// A rejected record must stay for as long as the repo has a tag of it. The ledger itself keeps records that
    /// changed recently, and is not asked about recent publications at all.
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

}
