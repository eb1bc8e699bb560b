// How builders agree on one publication of a stage: candidates, choice, record, tag, check (Publishing.md).
import Digests
import Images
import Ledgers
import Locks
import Reports
import Solver

struct Agreement: Sendable {
    let tags: any StageTags
    let ledger: any Ledger
    let locks: any PublishLock
    let project: String
    /// Builders that nobody told us of may publish to the repo, too: it is listed once more after each tag.
    let isSharedUnknown: Bool
    /// Unix milliseconds.
    let now: @Sendable () -> Int64
    let nonce: @Sendable () -> String
    /// Measures the pauses between two looks.
    let clock: any Clock<Duration>
    let report: @Sendable (BuildEvent) -> Void

    /// Rounds of "somebody was faster": each means that another builder published meanwhile.
    private static let roundsMax = 16
    /// Records of one digest that were cleaned away and whose tags are asked for once more; of more a listing says it sooner.
    private static let cleanedMax = 8

    /// Under the lock: look again, choose, and only where nobody published record and tag. A lock that was lost on the way
    /// is taken again, and everything is looked at again.
    func decide(
        _ order: PublishOrder, _ manifest: EncodedDocument, _ image: Publication.Image
    ) async throws -> (PublishedStage, isAdopted: Bool) {
        for _ in 0..<Self.roundsMax {
            let decided = try await locks.holding(project: project, digest: order.digest) { held in
                try await decide(order, manifest, image, under: held)
            }
            if let decided { return decided }
        }
        throw PublishingError(
            "the stage \(order.title) was not published: its lock was lost \(Self.roundsMax) times in a row. Check "
                + "the --synchronization server and build again")
    }

    /// Nil when the lock was lost before anything was published.
    private func decide(
        _ order: PublishOrder, _ manifest: EncodedDocument, _ image: Publication.Image, under held: any HeldLock
    ) async throws -> (PublishedStage, isAdopted: Bool)? {
        var own: StageID?
        for _ in 0..<Self.roundsMax {
            let list = try await finishInterrupted(of: order.digest)
            let listing = try await listing(of: order.digest, list)
            try await requireLedger(listing)
            switch try await choose(order, list, listing) {
            case .adopted(let published):
                try await noteDifference(published, image, order)
                return (published, published.id != own)
            case .listChanged: continue
            case .nothing: break
            }
            try await requireRightClock()
            guard await held.isHeld() else { return nil }
            if let published = try await record(order, manifest, image, list, listing) {
                let isSure = await held.isHeld() && !isSharedUnknown && !tags.hasStrangers(listing)
                guard !isSure, try await hasOlder(than: published.id, order) else { return (published, false) }
                // Chosen like any other, and recorded.
                own = published.id
            }
        }
        throw PublishingError("the stage \(order.title) was published by other builds \(Self.roundsMax) times in a row")
    }

    /// Publishes a stage of another repo, whose blobs are here by now, under its own name. Where another builder has it
    /// here, it is that one's; nil where somebody rejected it, or published another one since the repo had `own`.
    func adopt(
        _ id: StageID, _ manifest: EncodedDocument, _ summary: StageSummary, beside own: TagListing
    ) async throws -> PublishedStage? {
        try await locks.holding(project: project, digest: id.digest) { _ in
            try await adoptAlone(id, manifest, summary, beside: own)
        }
    }

    private func adoptAlone(
        _ id: StageID, _ manifest: EncodedDocument, _ summary: StageSummary, beside own: TagListing
    ) async throws -> PublishedStage? {
        for _ in 0..<Self.roundsMax {
            let list = try await finishInterrupted(of: id.digest)
            let known = list.find(id)
            let isThere = try await tags.tagged(id) != nil
            if let known, known.state == .tagged, !isThere {
                try await ledger.mark(known, as: .cleaned)
                continue
            }
            let listing = try await tags.listed()
            try await requireLedger(listing)
            if isThere { return known?.state == .rejected ? nil : try await describe(id) }
            // Everybody chooses the oldest: this one would take the place of what was published since it was offered.
            let others = list.publications.filter { $0.id != id }
            let rivals = try await candidates(of: id.digest, notBefore: 0, others, listing)
            guard rivals.allSatisfy({ $0 == id || own.contains($0) || list.find($0)?.state == .rejected }) else {
                return nil
            }
            let image = Publication.Image(
                manifestBytes: manifest.bytes, config: summary.configDigest, diffIDs: summary.diffIDs)
            let publication = Publication(
                id: id, nonce: known?.nonce ?? nonce(), image: image, commits: summary.commits)
            // What was cleaned away comes back as it was.
            if let known, !publication.bringsBack(known) { return nil }
            guard case .won = try await ledger.append(publication, on: list.version, clock: clock) else { continue }
            guard try await putTag(publication, manifest) else { return nil }
            return try tags.remember(id, manifest.digest).published(id, repo: tags.name, isRemote: true, added: nil)
        }
        throw PublishingError("the stage \(id) was published by other builds \(Self.roundsMax) times in a row")
    }

    // MARK: Choice

    private enum Choice {
        case adopted(PublishedStage)
        /// Somebody wrote to the ledger meanwhile: it is to be read again.
        case listChanged
        case nothing
    }

    /// The repo's tags. In a repo of this ledger alone the ledger knows all that came since the last listing; so another one
    /// is wanted only where there is something to choose. A large repo's costs more than all else that a publication asks.
    private func listing(of digest: StageDigest, _ list: PublicationList) async throws -> TagListing {
        if let last = await tags.lastListed(), let epoch = try await ledger.epoch(),
            last.others.contains(Self.ledgerTagPrefix + epoch), last.ahead == nil,
            last.candidates(of: digest).isEmpty, !list.publications.contains(where: \.state.isUsable),
            list.publications.count(where: { $0.state == .cleaned }) <= Self.cleanedMax
        {
            return last
        }
        return try await tags.listed()
    }

    /// The oldest stage that can be used. One of which the ledger does not know is recorded before it is adopted.
    private func choose(_ order: PublishOrder, _ list: PublicationList, _ listing: TagListing) async throws -> Choice {
        let start = order.parent?.timestamp ?? 0
        for id in try await candidates(of: order.digest, notBefore: start, list.publications, listing) {
            let known = list.find(id)
            guard known?.state != .rejected else {
                // Its tag was made when it was given up already; who looks at tags alone must hear of it, too.
                try await putRejected(id)
                continue
            }
            guard let published = try await describe(id) else { continue }
            if let known, let found = published.facts.manifestDigest, found != known.manifest {
                try await reject(id, reason: Self.otherManifest(found, known))
                continue
            }
            if known == nil, case .lost = try await importTag(id, list.version) { return .listChanged }
            if let known, known.state == .cleaned {
                // Listings may lag behind.
                guard let proposed = try await bringBack(known, list.version) else { continue }
                if case .lost = proposed { return .listChanged }
            }
            return .adopted(published)
        }
        return .nothing
    }

    /// What the tags say, and what the ledger knows of: a listing may be older than the last publication.
    private func candidates(
        of digest: StageDigest, notBefore start: Int64, _ known: [Publication], _ listing: TagListing
    ) async throws -> [StageID] {
        var found = listing.candidates(of: digest, notBefore: start)
        // Whoever took one for cleaned away may have missed a tag that stands.
        let cleaned = known.filter { $0.state == .cleaned }.suffix(Self.cleanedMax)
        for publication in known.filter({ $0.state == .tagged }) + cleaned where !listing.contains(publication.id) {
            if try await tags.tagged(publication.id) != nil {
                if publication.id.timestamp >= start { found.append(publication.id) }
            } else if publication.state == .tagged {
                // It was cleaned away: whoever brings it back asks the ledger, and hears of a newer one.
                try await ledger.mark(publication, as: .cleaned)
            }
        }
        return found.sorted()
    }

    /// What the repo had before the ledger did.
    @discardableResult
    func importTag(_ id: StageID, _ version: PublicationList.Version) async throws -> Proposed {
        let publication = Publication(
            id: id, nonce: nonce(), image: try await tags.image(of: id), commits: try await tags.summary(id).commits,
            origin: .tag, state: .tagged)
        return try await ledger.append(publication, on: version, clock: clock)
    }

    /// Equal digests and other bytes: whoever built later goes on with what was published first. That accuses nobody: files
    /// bear the time at which a step wrote them, and theirs are not here to be compared.
    private func noteDifference(
        _ published: PublishedStage, _ image: Publication.Image, _ order: PublishOrder
    ) async throws {
        guard try await tags.summary(published.id).diffIDs != image.diffIDs else { return }
        let theirs = published.facts.manifestDigest?.description ?? published.id.description
        report(
            .warning(
                "another build published the stage \(order.title) first, and its image is used: \(theirs) instead of "
                    + "\(image.manifest). Steps that run at different times produce different layers; `weft build "
                    + "--verify` checks whether their files differ too"))
    }

    /// Whether another host published a stage at the same time: werf and weft alike choose the oldest from now on, so this
    /// build does, too (Publishing.md).
    private func hasOlder(than id: StageID, _ order: PublishOrder) async throws -> Bool {
        let first = try await tags.listed().choice(of: order.digest, notBefore: order.parent?.timestamp ?? 0)
        return first.map { $0 < id } ?? false
    }
}
