// Defines a ledger whose records can be listed, for users, backups and the removal of old records.
package import Digests

/// This is one page of a repo's publications, sorted by digest and time.
package struct LedgerPage: Sendable {
    package let publications: [Publication]
    /// All pages of a listing have the same version. It is 0 in one that began with `LedgerCursor(after:)`.
    package let version: PublicationList.Version
    /// Nil at the end.
    package let next: LedgerCursor?

    package init(publications: [Publication], version: PublicationList.Version, next: LedgerCursor?) {
        self.publications = publications
        self.version = version
        self.next = next
    }
}

/// A cursor says after which stage, and at which version, a listing continues.
package struct LedgerCursor: Hashable, Sendable {
    package let last: StageID
    package let version: PublicationList.Version

    package init(last: StageID, version: PublicationList.Version) {
        self.last = last
        self.version = version
    }

    /// Continues at the newest version. The pages are then no consistent snapshot, but are never too old.
    package init(after last: StageID) { self.init(last: last, version: .init(0)) }
}

/// This ledger can also list a repo's records and forget old ones.
package protocol ListedLedger: Ledger {
    /// All publications by digest and time, page by page. Throws `ListingTooOld` when the moment of the first page is no
    /// longer known: the listing has to begin anew.
    func page(after cursor: LedgerCursor?) async throws -> LedgerPage

    /// Deletes the records of those stages that are cleaned or rejected and have not changed for `QuietNote.span`, as
    /// if they had never been published. The caller must have seen that their tags are gone.
    func forget(_ stages: [StageID]) async throws
}

/// The version of a listing's first page is no longer available, so the listing must start over.
package struct ListingTooOld: Error, CustomStringConvertible {
    package init() {}

    package var description: String { "the ledger was compacted while it was being listed: retry" }
}
