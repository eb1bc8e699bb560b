// The second choice, under the lock: the order's selection among the repo's tags and the ledger's records.
import Digests
import Ledgers
import Locks
import Reports
import Solver
import Tasks

extension PublishProtocol {
    enum Choice {
        case adopted(PublishedStage)
        /// Somebody wrote to the ledger meanwhile: it is to be read again.
        case listChanged
        case nothing
    }

    /// Records of one digest that were cleaned away and whose tags are asked for once more; of more a listing says it sooner.
    private static let cleanedMax = 8

    /// The repo's tags. In a repo of this ledger alone the ledger knows all that came since the last listing; so another one
    /// is wanted only where there is something to choose. A large repo's costs more than all else that a publication asks.
    func listing(of digest: StageDigest, _ list: PublicationList) async throws -> TagListing {
        guard let last = await tags.lastListed() else { return try await tags.listed() }
        if !tags.isLockNamed, !tags.hasStrangers(last), let epoch = try await ledger.epoch(),
            last.others.contains(Self.ledgerTagPrefix + epoch), last.ahead == nil,
            last.candidates(of: digest).isEmpty, !list.publications.contains(where: \.state.isUsable),
            list.publications.count(where: { $0.state == .cleaned }) <= Self.cleanedMax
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
        var search = StageSearch(order, among: try await candidates(of: order.digest, list.publications, listing))
        while let published = try await search.next(reading: { try await read($0, list) }) {
            guard let known = list.find(published.id) else {
                let proposed = try await importTag(published.id, list.version)
                if case .lost = proposed, !list.omits(published.id, given: proposed) { return .listChanged }
                return .adopted(published)
            }
            if known.state == .cleaned {
                // Listings may lag behind.
                guard let proposed = try await bringBack(known, list.version) else { continue }
                if case .lost = proposed { return .listChanged }
            }
            return .adopted(published)
        }
        return .nothing
    }

    /// Nil when the stage can't be used, by its image or by its record in `list`.
    func read(_ id: StageID, _ list: PublicationList) async throws -> PublishedStage? {
        let known = list.find(id)
        guard known?.state != .rejected else {
            // Its tag was made when it was given up already; who looks at tags alone must hear of it, too.
            try await putRejected(id)
            return nil
        }
        guard let published = try await describe(id) else { return nil }
        if let known, let found = published.facts.manifestDigest, found != known.manifest {
            try await reject(id, reason: Self.otherManifest(found, known))
            return nil
        }
        return published
    }

    /// What the tags say, and what the ledger knows of: a listing may be older than the last publication.
    func candidates(of digest: StageDigest, _ known: [Publication], _ listing: TagListing) async throws -> [StageID] {
        var found = listing.candidates(of: digest)
        // Whoever took one for cleaned away may have missed a tag that stands.
        let cleaned = known.filter { $0.state == .cleaned }.suffix(Self.cleanedMax)
        for publication in known.filter({ $0.state == .tagged }) + cleaned where !listing.contains(publication.id) {
            if try await tags.tagged(publication.id) != nil {
                found.append(publication.id)
            } else if publication.state == .tagged {
                // It was cleaned away: whoever brings it back asks the ledger, and hears of a newer one.
                try await ledger.mark(publication, as: .cleaned)
            }
        }
        return found
    }

    /// What the repo had before the ledger did.
    @discardableResult
    func importTag(_ id: StageID, _ version: PublicationList.Version) async throws -> Proposed {
        let publication = Publication(
            id: id, nonce: nonce(), image: try await tags.image(of: id), commits: try await tags.summary(id).commits,
            origin: .tag, state: .tagged)
        return try await ledger.append(publication, on: version, clock: clock)
    }
}
