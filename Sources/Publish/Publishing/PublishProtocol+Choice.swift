// Makes the second choice, under the lock, among the repo's tags and the ledger's records. It also checks
// that the repo belongs to this ledger.
import Digests
import Ledgers
import Locks
import Reports
import Solver
import Tasks

extension PublishProtocol {
    enum Choice {
        case adopted(PublishedStage)
        /// The ledger's list has changed meanwhile, and must be read again.
        case listChanged
        case nothing
    }

    /// Returns the repo's tags. If only this ledger publishes to the repo, it knows all stages since the last listing,
    /// so a new one is needed only when there is something to choose. Listing a large repo costs more than the rest of
    /// a publication.
    func listing(of digest: StageDigest, _ list: PublicationList) async throws -> TagListing {
        guard let last = await tags.lastListed() else { return try await tags.listed() }
        if !tags.isLockNamed, !tags.hasStrangers(last), let epoch = try await ledger.epoch(),
            last.others.contains(Self.ledgerTagPrefix + epoch), last.ahead == nil,
            last.candidates(of: digest).isEmpty, !list.publications.contains(where: \.state.isUsable),
            list.publications.count(where: { $0.state == .cleaned }) <= StageRecords.cleanedMax
        {
            return last
        }
        return try await list.publications.isEmpty ? refreshed(last, for: digest) : tags.listed()
    }

    /// `last` itself if the digest still has no tag, and no ledger or lock client has come or gone. A cleanup's marks are
    /// not read again: they matter only to a digest with tags.
    private func refreshed(_ last: TagListing, for digest: StageDigest) async throws -> TagListing {
        guard last.greatestTimestamp(of: digest) == nil else { return try await tags.listed() }
        let watchesClients = !isSharedUnknown && !tags.isLockNamed
        let prefixes = [digest.hex, Self.ledgerTagPrefix] + (watchesClients ? [ClientID.prefix] : [])
        let areSame = try await mapBounded(prefixes, atOnce: prefixes.count) { prefix in
            guard let found = try await tags.listed(startingWith: prefix) else { return false }
            return Set(found) == last.others.filter { $0.utf8.starts(with: prefix.utf8) }
        }
        return areSame.contains(false) ? try await tags.listed() : last
    }

    /// A stage of which the ledger does not know is recorded before it is adopted.
    func choose(_ order: PublishRequest, _ list: PublicationList, _ listing: TagListing) async throws -> Choice {
        var search = StageSearch(
            order, among: try await records.candidates(of: order.digest, list.publications, listing))
        while let published = try await search.next(reading: { try await records.read($0, list) }) {
            guard let known = list.find(published.id) else {
                let proposed = try await records.importTag(published.id, list.version)
                if case .lost = proposed, !list.omits(published.id, given: proposed) { return .listChanged }
                return .adopted(published)
            }
            if known.state == .cleaned {
                // Listings may lag behind.
                guard let proposed = try await records.bringBack(known, list.version) else { continue }
                if case .lost = proposed { return .listChanged }
            }
            return .adopted(published)
        }
        return .nothing
    }

    static let ledgerTagPrefix = "weft-ledger-"

    /// Throws if a tag binds the repo to another ledger. The first publisher with a ledger writes that tag.
    func requireLedger(_ listing: TagListing) async throws {
        let prefix = Self.ledgerTagPrefix
        let owners = listing.others.filter { $0.hasPrefix(prefix) }.map { $0.dropFirst(prefix.count) }
        guard let epoch = try await ledger.epoch() else {
            guard let owner = owners.first else { return }
            throw PublishingError(
                "\(tags.name) belongs to a mesh with the ledger \(owner), and this build uses no ledger: build with "
                    + "--mesh, or publish to another repo")
        }
        for other in owners where other != epoch {
            if try await ledger.succeeds(String(other)) { continue }
            throw PublishingError(
                "\(tags.name) belongs to another ledger, \(other), and this build uses \(epoch): two ledgers can't "
                    + "share a repo. If \(other) no longer exists, remove the tag \(prefix)\(other) from the repo")
        }
        // The new tag also tells a builder that still uses the earlier ledger that it has a successor.
        guard !owners.contains(where: { $0 == epoch }) else { return }
        try await tags.putMarker(prefix + epoch)
    }

}
