// Keeps the ledger's records of a repo's stages consistent with the repo's tags.
import Digests
import Ledgers
import Reports
import Solver

/// Tags and records can disagree: werf writes only tags, and a cleanup deletes them. These methods read both and repair
/// the difference, by recording a tag, by marking a record as cleaned or reviving it, or by rejecting the stage. They take
/// no lock, and write no stage's tag.
struct StageRecords: Sendable {
    let tags: any StageTags
    let ledger: any Ledger
    let nonce: @Sendable () -> String
    let clock: any Clock<Duration>
    let report: @Sendable (BuildEvent) -> Void

    /// The most cleaned records of one digest whose tags are checked one by one. For more, a listing is faster.
    static let cleanedMax = 8

    /// Returns nil when the stage is gone or unusable, and marks it as cleaned or rejected. docker-registry lists a tag
    /// before it holds anything, and planning takes no lock, so an empty tag is waited for like a publication under
    /// way.
    func describe(_ id: StageID) async throws -> PublishedStage? {
        var looks = 0
        var looksMax = TagWriter.looksMax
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
                if known?.state == .won { looksMax = Int(TagWriter.tagLagMax / TagWriter.lookInterval) }
            }
            try await clock.sleep(for: TagWriter.lookInterval)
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

    /// A stage without a tag was deleted by a cleanup, and may come back whole. That does not hold for a tag that is
    /// listed but empty.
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

    private static func otherManifest(_ found: BlobDigest, _ known: Publication) -> String {
        "its tag points to \(found), but \(known.manifest) was published under it"
    }

    func tellRejected(_ id: StageID, reason: String) {
        report(.warning("stage \(id) of \(tags.name) can't be used and is marked as rejected: \(reason)"))
    }

    func putRejected(_ id: StageID) async throws {
        try await tags.putMarker(id.description + TagListing.rejectedSuffix)
    }

    /// Nil when the stage can't be used, by its image or by its record in `list`.
    func read(_ id: StageID, _ list: PublicationList) async throws -> PublishedStage? {
        let known = list.find(id)
        guard known?.state != .rejected else {
            // Its tag was written after the rejection, and builders that read only tags must learn of that too.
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

    /// Returns the listed stages, and the recorded ones whose tags exist: a listing may be older than the last
    /// publication.
    func candidates(of digest: StageDigest, _ known: [Publication], _ listing: TagListing) async throws -> [StageID] {
        var found = listing.candidates(of: digest)
        // The builder that marked a record as cleaned may have missed its tag.
        let cleaned = known.filter { $0.state == .cleaned }.suffix(Self.cleanedMax)
        for publication in known.filter({ $0.state == .tagged }) + cleaned where !listing.contains(publication.id) {
            if try await tags.tagged(publication.id) != nil {
                found.append(publication.id)
            } else if publication.state == .tagged {
                // A cleanup deleted it. A builder that revives it asks the ledger, and so learns of a newer one.
                try await ledger.mark(publication, as: .cleaned)
            }
        }
        return found
    }

    /// Records a stage that has a tag but no record.
    @discardableResult
    func importTag(_ id: StageID, _ version: PublicationList.Version) async throws -> Proposed {
        let publication = Publication(
            id: id, nonce: nonce(), image: try await tags.image(of: id), commits: try await tags.summary(id).commits,
            origin: .tag, state: .tagged)
        return try await ledger.append(publication, on: version, clock: clock)
    }

    /// Revives a cleaned record whose tag has its manifest, and returns nil for any other. Another host may have missed
    /// the tag: it looked before the tag came back, or in its own registry of the same name.
    func bringBack(_ known: Publication, _ version: PublicationList.Version) async throws -> Proposed? {
        guard known.state == .cleaned, try await tags.tagged(known.id) == known.manifest else { return nil }
        var back = known
        back.state = .tagged
        return try await ledger.append(back, on: version, clock: clock)
    }

    /// Proposes the publication. Parents that have a tag but no usable record are recorded or revived first, one after
    /// another.
    func propose(
        _ publication: Publication, on version: PublicationList.Version
    ) async throws -> Proposed {
        for _ in publication.parents {
            let proposed = try await ledger.append(publication, on: version, clock: clock)
            guard case .parentChanged(let parent) = proposed else { return proposed }
            let list = try await ledger.publications(of: parent.digest)
            guard let known = list.find(parent) else {
                try await importTag(parent, list.version)
                continue
            }
            // A concurrent builder has recorded the same parent.
            let found = Publication.Parent(id: parent, manifest: known.manifest)
            if known.state.isUsable, publication.parents.contains(found) { continue }
            guard try await bringBack(known, list.version) != nil else { return proposed }
        }
        return try await ledger.append(publication, on: version, clock: clock)
    }

    /// Whether the parent can no longer be built on. A rejection is then also written as a tag, since planning reads
    /// only tags.
    func isGivenUp(_ parent: StageID) async throws -> Bool {
        let list = try await ledger.publications(of: parent.digest)
        // A record that is too old to be listed can't be brought back either.
        guard let known = list.find(parent) else { return list.mayOmit(parent) }
        if known.state == .rejected {
            try await putRejected(parent)
            return true
        }
        guard let found = try await tags.tagged(parent) else { return known.state == .cleaned }
        guard found != known.manifest else { return false }
        try await reject(parent, reason: Self.otherManifest(found, known))
        return true
    }
}
