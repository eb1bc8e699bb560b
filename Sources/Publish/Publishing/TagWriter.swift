// Writes the tag of a recorded publication: this build's own, or one that another builder left unfinished.
import Digests
import Images
import Ledgers
import Registry
import Reports
import Tasks

/// The writer takes a publication from won to tagged or rejected (Publishing.md). It does not write a tag that it finds
/// with another manifest, and marks a record as tagged only once the registry serves the tag.
struct TagWriter: Sendable {
    let tags: any StageTags
    let ledger: any Ledger
    let records: StageRecords
    let clock: any Clock<Duration>
    let report: @Sendable (BuildEvent) -> Void

    /// The timeout for an accepted tag to become readable: replicas and caches of registries lag.
    static let tagLagMax = Duration.seconds(60)
    private static let lagDelayMin = Duration.milliseconds(100)
    private static let lagDelayMax = Duration.seconds(2)

    /// A record without its tag may belong to a builder that is still at work, which gets 5 s to finish.
    static let lookInterval = Duration.milliseconds(250)
    static let looksMax = 20
    /// The timeout for fetching and pushing all parts of one publication. Others wait for the stage's lock meanwhile.
    private static let partsTimeMax = Duration.seconds(180)

    /// Returns false when the publication failed: its tag has another manifest, or another builder rejected it
    /// meanwhile.
    func putTag(_ publication: Publication, _ manifest: EncodedDocument) async throws -> Bool {
        let id = publication.id
        // An existing tag is never overwritten with another manifest.
        let found = try await tags.tagged(id)
        guard found == nil || found == manifest.digest, try await makeTag(id, manifest, of: publication.image) else {
            try await ledger.mark(publication, as: .rejected)
            return false
        }
        let state = try await ledger.mark(publication, as: .tagged)
        guard state != .tagged else { return true }
        // It was rejected before it had its tag, so the tag must not let anybody choose it. A cleaned one is found
        // again by its tag.
        if state == .rejected { try await records.putRejected(id) }
        return false
    }

    /// Returns when the tag can be read; false when it is another build's. A registry may report a failure for a request that
    /// it has carried out, so the tag's content decides.
    private func makeTag(_ id: StageID, _ manifest: EncodedDocument, of image: Publication.Image) async throws -> Bool {
        do {
            try await tags.put(manifest, at: id)
        } catch is TagTaken {
            return false
        } catch {
            guard let found = try? await tags.tagged(id), found == manifest.digest else { throw error }
            return true
        }
        let stored = try await readBack(id)
        if stored == manifest.digest { return true }
        // Hosts that share no lock take the same tag if they publish in the same millisecond, as after waiting for one step.
        if let other = try? await tags.image(of: id), other.config != image.config { return false }
        throw PublishingError(
            "the tag \(tags.name):\(id) points to \(stored) instead of the pushed manifest \(manifest.digest). Use a "
                + "registry that stores manifests unchanged, or build again")
    }

    private func readBack(_ id: StageID) async throws -> BlobDigest {
        var waited = Duration.zero
        var delay = Self.lagDelayMin
        while true {
            if let stored = try await tags.tagged(id) { return stored }
            guard waited < Self.tagLagMax else {
                throw PublishingError(
                    "the registry accepted the tag \(tags.name):\(id), but does not serve it after "
                        + "\(Self.tagLagMax.components.seconds) s. Check the registry and build again")
            }
            try await clock.sleep(for: delay)
            waited = waited + delay
            delay = min(delay * 2, Self.lagDelayMax)
        }
    }

    private struct PartsMissing: Error {}

    /// Returns the digest's publications once none is under way. An interrupted one is finished under its stage ID if
    /// its parts can be fetched, and rejected otherwise. The wait is measured here, not by the record's timestamp.
    func finishInterrupted(of digest: StageDigest) async throws -> PublicationList {
        // Polls are counted per publication, since variants of one digest may follow each other without a pause.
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
            records.tellRejected(
                publication.id, reason: "its publication was interrupted, and parts of it are missing or unusable")
            try await records.putRejected(publication.id)
        }
    }

    private func finish(_ publication: Publication) async throws -> Bool {
        if let found = try await tags.tagged(publication.id) { return found == publication.manifest }
        guard let manifest = try await completed(publication) else { return false }
        do {
            guard try await makeTag(publication.id, manifest, of: publication.image) else { return false }
        } catch let error as RegistryError where error.isBroken || error.isForMediaType || error.kind == .tooLarge {
            // The registry refuses this manifest from any builder, and the open record would block all others.
            return false
        }
        report(.detail("completed the interrupted publication \(publication.id)"))
        return true
    }

    /// A part that does not arrive in time counts as lost.
    private func completed(_ publication: Publication) async throws -> EncodedDocument? {
        do {
            return try await Deadline.within(Self.partsTimeMax, clock: clock, otherwise: PartsMissing()) {
                try await tags.completed(publication)
            }
        } catch is PartsMissing { return nil }
    }
}
