// The protocol by which builders agree on one publication of a stage: list, choose, record, tag and check
// (Publishing.md).
import Digests
import Images
import Ledgers
import Locks
import Reports
import Solver

/// An agreement either adopts a stage that another builder has published, or records this build's in the ledger and
/// then tags it. The record always comes before the tag, so of the builders that share a ledger only one wins, even if
/// the lock is lost.
struct PublishProtocol: Sendable {
    let tags: any StageTags
    let ledger: any Ledger
    let locks: any PublishLock
    let project: String
    /// Builders without these locks may publish to the repo too, so it is listed once more after each tag.
    let isSharedUnknown: Bool
    /// Unix milliseconds.
    let now: @Sendable () -> Int64
    let nonce: @Sendable () -> String
    /// Measures the pauses between polls and retries.
    let clock: any Clock<Duration>
    let report: @Sendable (BuildEvent) -> Void

    /// Times that the lock is taken for one publication.
    private static let lockingsMax = 16

    var records: StageRecords { StageRecords(tags: tags, ledger: ledger, nonce: nonce, clock: clock, report: report) }

    var writer: TagWriter { TagWriter(tags: tags, ledger: ledger, records: records, clock: clock, report: report) }

    /// Under the lock, lists the digest again and chooses. Only if nothing is chosen does it record and tag this
    /// build's stage. If the lock is lost on the way, it is taken again and the choice starts over.
    func decide(
        _ order: PublishRequest, _ manifest: EncodedDocument, _ image: Publication.Image
    ) async throws -> (PublishedStage, isAdopted: Bool) {
        for _ in 0..<Self.lockingsMax {
            let decided = try await locks.holding(project: project, digest: order.digest) { held in
                try await decide(order, manifest, image, under: held)
            }
            if let decided { return decided }
        }
        throw PublishingError(
            "the stage \(order.title) was not published: its lock was lost \(Self.lockingsMax) times in a row. Check "
                + "the --synchronization server and build again")
    }

    /// Nil when the lock was lost before anything was published.
    private func decide(
        _ order: PublishRequest, _ manifest: EncodedDocument, _ image: Publication.Image, under held: any HeldLock
    ) async throws -> (PublishedStage, isAdopted: Bool)? {
        var own: StageID?
        var attempts = PublishAttempts()
        while let list = try await nextList(of: order.digest, &attempts) {
            let listing = try await listing(of: order.digest, list)
            try await requireLedger(listing)
            switch try await choose(order, list, listing) {
            case .adopted(let published):
                try await noteDifference(published, image, order)
                return (published, published.id != own)
            case .listChanged: continue
            case .nothing: break
            }
            try await checkClock()
            // The record names the bytes, so their form is settled before it.
            let manifest = try await tags.acceptedForm(of: manifest)
            let image = Publication.Image(manifestBytes: manifest.bytes, config: image.config, diffIDs: image.diffIDs)
            guard await held.isHeld() else { return nil }
            if let published = try await record(order, manifest, image, list, listing) {
                let isSure = await held.isHeld() && !isSharedUnknown && !tags.hasStrangers(listing)
                guard !isSure, try await isOutrun(published, order) else { return (published, false) }
                // The next attempt chooses again, and records the other builder's stage if it prefers that.
                own = published.id
            }
        }
        throw attempts.exhausted("\(order.title)")
    }

    /// The digest's records for another attempt; nil when there were too many.
    private func nextList(of digest: StageDigest, _ attempts: inout PublishAttempts) async throws -> PublicationList? {
        if let pause = attempts.pause(seed: nonce) { try await clock.sleep(for: pause) }
        let list = try await writer.finishInterrupted(of: digest)
        return attempts.begin(on: list) ? list : nil
    }

    /// Publishes a stage of another repo, whose blobs are here by now, under its own tag. Nil when it is rejected here, or
    /// its selection prefers a stage that was published meanwhile.
    func adopt(_ adoption: Adoption, _ manifest: EncodedDocument) async throws -> PublishedStage? {
        try await locks.holding(project: project, digest: adoption.id.digest) { _ in
            try await adoptAlone(adoption, manifest)
        }
    }

    private func adoptAlone(_ adoption: Adoption, _ manifest: EncodedDocument) async throws -> PublishedStage? {
        let id = adoption.id
        let summary = adoption.summary
        var attempts = PublishAttempts()
        while let list = try await nextList(of: id.digest, &attempts) {
            let known = list.find(id)
            let isThere = try await tags.tagged(id) != nil
            if let known, known.state == .tagged, !isThere {
                try await ledger.mark(known, as: .cleaned)
                continue
            }
            let listing = try await listing(of: id.digest, list)
            try await requireLedger(listing)
            guard known?.state != .rejected, !listing.isRejected(id) else { return nil }
            if isThere { return adoption.accepted(try await records.describe(id)) }
            let rivals = try await records.candidates(of: id.digest, list.publications.filter { $0.id != id }, listing)
            guard try await adoption.isStillChosen(beside: rivals, reading: { try await records.read($0, list) }) else {
                return nil
            }
            let manifest = try await tags.acceptedForm(of: manifest)
            let image = Publication.Image(
                manifestBytes: manifest.bytes, config: summary.configDigest, diffIDs: summary.diffIDs)
            let publication = Publication(
                id: id, nonce: known?.nonce ?? nonce(), image: image, commits: summary.commits)
            // What was cleaned away comes back as it was.
            if let known, !publication.bringsBack(known) { return nil }
            let proposed = try await ledger.append(publication, on: list.version, clock: clock)
            if list.omits(id, given: proposed) { return nil }
            guard case .won = proposed else { continue }
            guard try await writer.putTag(publication, manifest) else { return nil }
            return try tags.remember(id, manifest.digest).published(id, repo: tags.name, isRemote: true, added: nil)
        }
        throw attempts.exhausted(id.description)
    }

    /// Warns when the adopted stage has other layers than this build's. That need not be a fault: layers hold the times
    /// at which a step wrote its files, and the other build's files are not here to be compared.
    private func noteDifference(
        _ published: PublishedStage, _ image: Publication.Image, _ order: PublishRequest
    ) async throws {
        guard try await tags.summary(published.id).diffIDs != image.diffIDs else { return }
        let theirs = published.facts.manifestDigest?.description ?? published.id.description
        report(
            .warning(
                "another build published the stage \(order.title) first, and its image is used: \(theirs) instead of "
                    + "\(image.manifest). Steps that run at different times produce different layers; `weft build "
                    + "--verify` checks whether their files differ too"))
    }

    /// Whether another host published a stage at the same time that the selection prefers: later builds choose that one,
    /// so this build does, too (Publishing.md).
    private func isOutrun(_ own: PublishedStage, _ order: PublishRequest) async throws -> Bool {
        if try await tags.listed(startingWith: order.digest.hex) == [own.id.description] { return false }
        var search = StageSearch(order, among: try await tags.listed().candidates(of: order.digest))
        search.add(own)
        return try await search.next(reading: records.describe).map { $0.id != own.id } ?? false
    }
}
