// Publications that were cut short are finished, stages of no use are given up, and a repo has one ledger
// (Publishing.md).
import Digests
import Images
import Ledgers
import Registry
import Reports
import Solver
import Tasks

extension PublishProtocol {
    /// A publication without its tag is another builder's, who may be at it: for 5 s it is left to that one.
    private static let lookInterval = Duration.milliseconds(250)
    private static let looksMax = 20
    /// For all parts of one publication to come here and to the repo: others wait for the stage's lock meanwhile.
    private static let partsTimeMax = Duration.seconds(180)

    private struct PartsMissing: Error {}

    /// The digest's publications once none of them is under way: one that was cut short, by a crash perhaps, is finished
    /// with the same stage id where its parts can be had, and rejected otherwise. Time is counted here, not by its stamp.
    func finishInterrupted(of digest: StageDigest) async throws -> PublicationList {
        // Of each publication: variants of one digest may follow each other without a pause.
        var looks: [StageID: Int] = [:]
        while true {
            let list = try await ledger.publications(of: digest)
            let open = list.publications.filter { $0.state == .won }
            guard !open.isEmpty else { return list }
            let isAlone = try await ledger.epoch() == nil
            let overdue = open.filter { isAlone || looks[$0.id, default: 0] >= Self.looksMax }
            for publication in overdue { try await end(publication) }
            guard overdue.isEmpty else { continue }
            try await clock.sleep(for: Self.lookInterval)
            for publication in open { looks[publication.id, default: 0] += 1 }
        }
    }

    private func end(_ publication: Publication) async throws {
        if try await finish(publication) {
            try await ledger.mark(publication, as: .tagged)
        } else if try await ledger.mark(publication, as: .rejected) == .rejected {
            // A builder that was only slow hears of it from the ledger, and publishes anew.
            tellRejected(
                publication.id, reason: "its publication was interrupted, and parts of it are missing or unusable")
            try await putRejected(publication.id)
        }
    }

    private func finish(_ publication: Publication) async throws -> Bool {
        if let found = try await tags.tagged(publication.id) { return found == publication.manifest }
        guard let manifest = try await completed(publication) else { return false }
        do {
            guard try await makeTag(publication.id, manifest, of: publication.image) else { return false }
        } catch let error as RegistryError where error.isBroken || error.isForMediaType || error.kind == .tooLarge {
            // It takes these bytes from nobody, and they would stand in the way of all others.
            return false
        }
        report(.detail("completed the interrupted publication \(publication.id)"))
        return true
    }

    /// A part that does not come in time is nowhere to be had.
    private func completed(_ publication: Publication) async throws -> EncodedDocument? {
        do {
            return try await Deadline.within(Self.partsTimeMax, clock: clock, otherwise: PartsMissing()) {
                try await tags.completed(publication)
            }
        } catch is PartsMissing { return nil }
    }

    /// Nil when the stage is gone or can't be used; it is marked as cleaned or rejected then. docker-registry lists a tag
    /// before it holds anything, and who plans has no lock: such a tag has the time of a publication that is under way.
    func describe(_ id: StageID) async throws -> PublishedStage? {
        var (looks, looksMax) = (0, Self.looksMax)
        while true {
            do {
                return try await tags.summary(id).published(id, repo: tags.name, isRemote: true, added: nil)
            } catch let error as UnusableStage {
                guard error.isEmpty, looks < looksMax else {
                    try await reject(id, reason: error.description)
                    return nil
                }
            }
            if looks == 0 {
                let known = try await ledger.publications(of: id.digest).find(id)
                if try await noteIfGone(id, known) { return nil }
                // Its publisher waits as long to read it back.
                if known?.state == .won { looksMax = Int(Self.tagLagMax / Self.lookInterval) }
            }
            try await clock.sleep(for: Self.lookInterval)
            looks += 1
        }
    }

    func reject(_ id: StageID, reason: String) async throws {
        let known = try await ledger.publications(of: id.digest).find(id)
        if reason == RejectedParent.reason, let known, try await isBack(known) { return }
        if try await noteIfGone(id, known) { return }
        tellRejected(id, reason: reason)
        // In the ledger first: nobody builds on it from then on.
        if let known { try await ledger.mark(known, as: .rejected) }
        try await putRejected(id)
    }

    /// What lacks everything was cleaned away, and may come back whole. A tag that is listed and holds nothing does not.
    private func noteIfGone(_ id: StageID, _ known: Publication?) async throws -> Bool {
        guard try await tags.tagged(id) == nil, try await !tags.listed().contains(id) else { return false }
        report(.detail("stage \(id) of \(tags.name) was deleted by a cleanup"))
        if let known { try await ledger.mark(known, as: .cleaned) }
        return true
    }

    /// A parent that was only cleaned away while a stage was made on it may have come back since: it is as good as before.
    private func isBack(_ parent: Publication) async throws -> Bool {
        guard parent.state != .rejected else { return false }
        return try await tags.tagged(parent.id) == parent.manifest
    }

    static func otherManifest(_ found: BlobDigest, _ known: Publication) -> String {
        "its tag points to \(found), but \(known.manifest) was published under it"
    }

    private func tellRejected(_ id: StageID, reason: String) {
        report(.warning("stage \(id) of \(tags.name) can't be used and is marked as rejected: \(reason)"))
    }

    func putRejected(_ id: StageID) async throws {
        try await tags.putMarker(id.description + TagListing.rejectedSuffix)
    }

    // MARK: One repo, one ledger

    static let ledgerTagPrefix = "weft-ledger-"

    /// Throws where tags say that the repo is another ledger's; the first who publishes to it says whose it is.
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
        // Whoever still has the ledger from before sees that it has a successor.
        guard !owners.contains(where: { $0 == epoch }) else { return }
        try await tags.putMarker(prefix + epoch)
    }
}
