// A ledger whose records can be listed: for people, and for copies of it.
package import Digests

package struct LedgerPage: Sendable {
    package let publications: [Publication]
    /// The same for all pages of a listing: they are of one moment. 0 in one that began with `LedgerCursor(after:)`.
    package let version: PublicationList.Version
    /// Nil at the end.
    package let next: LedgerCursor?

    package init(publications: [Publication], version: PublicationList.Version, next: LedgerCursor?) {
        self.publications = publications
        self.version = version
        self.next = next
    }
}

/// Where a listing goes on.
package struct LedgerCursor: Hashable, Sendable {
    package let last: StageID
    package let version: PublicationList.Version

    package init(last: StageID, version: PublicationList.Version) { (self.last, self.version) = (last, version) }

    /// Goes on in what there is by then: pages that are of no one moment, and never too old.
    package init(after last: StageID) { self.init(last: last, version: .init(0)) }
}

package protocol ListedLedger: Ledger {
    /// All publications by digest and time, page by page. Throws `ListingTooOld` when the moment of the first page is no
    /// longer known: the listing has to begin anew.
    func page(after cursor: LedgerCursor?) async throws -> LedgerPage

    /// Drops the records of those of the stages that were cleaned away or rejected and have not changed since long ago
    /// (`QuietNote`): as if they had never been published. Who asks has seen that their tags are gone.
    func forget(_ stages: [StageID]) async throws
}

package struct ListingTooOld: Error, CustomStringConvertible {
    package init() {}

    package var description: String { "the ledger was compacted while it was being listed: retry" }
}
