// A publication's record in the ledger, and its tag (Publishing.md).
import Digests
import Images
import Ledgers
import Solver
import Stages

extension PublishProtocol {
    /// Milliseconds that this host's clock may be off half of the others (Publishing.md).
    private static let clockOffsetMax: Int64 = 2_000

    /// For a tag that was accepted to become readable: replicas and caches of registries lag.
    static let tagLagMax = Duration.seconds(60)
    private static let lagDelayMin = Duration.milliseconds(100)
    private static let lagDelayMax = Duration.seconds(2)

    /// Of equal stages the oldest is chosen: one that bears a wrong time would displace others, or never be chosen. A
    /// host without a mesh has only the registry's clock to compare with, which nothing promises to be right: it is warned.
    func checkClock() async throws {
        let offsets = try await tags.clockOffsets()
        let offset = ClockOffset.median(Array(offsets.values))
        guard abs(offset) > Self.clockOffsetMax else { return }
        let others = offsets.sorted { $0.key < $1.key }.map {
            "\($0.key): \($0.value > 0 ? "+" : "")\($0.value / 1_000) s"
        }
        let side = offset > 0 ? "ahead of" : "behind"
        guard try await ledger.epoch() != nil else {
            return tags.warnOfClock(
                "this host's clock is \(side) the registry's (\(others.joined(separator: ", "))). Stages are selected "
                    + "by publication time: if this host's clock is the wrong one, correct it (NTP)")
        }
        throw PublishingError(
            "this host's clock is \(side) at least half of the reference clocks "
                + "(\(others.joined(separator: ", "))): stages are selected by publication time, so nothing is "
                + "published. Correct the wrong clock (NTP) and build again")
    }

    /// Later than those `given`, and than what the stage supersedes, whose tag may be gone.
    static func timestamp(of order: PublishRequest, now: Int64, after given: [Int64?]) -> Int64 {
        let greatest = (given + [order.selection.supersedes]).compactMap { $0 }.max()
        return Timestamps.next(now: now, greatestGiven: greatest, parent: order.parent?.timestamp)
    }

    static func stageID(_ order: PublishRequest, _ timestamp: Int64) throws -> StageID {
        guard timestamp <= Timestamps.greatest else {
            throw PublishingError(
                "the stage \(order.title) can't be published: a tag of its digest already has the maximum timestamp")
        }
        return StageID(digest: order.digest, timestamp: timestamp)
    }

    /// Records the publication and makes its tag; nil when somebody was faster.
    func record(
        _ order: PublishRequest, _ manifest: EncodedDocument, _ image: Publication.Image, _ list: PublicationList,
        _ listing: TagListing
    ) async throws -> PublishedStage? {
        let timestamp = Self.timestamp(
            of: order, now: now(), after: [listing.greatestTimestamp(of: order.digest), list.greatestTimestamp])
        let id = try Self.stageID(order, timestamp)
        let commit = order.labels[StageLabel.commitName] ?? ""
        let publication = Publication(
            id: id, nonce: nonce(), image: image, parents: try await parents(order),
            commits: commit.isEmpty ? [] : [commit])
        switch try await propose(publication, on: list.version) {
        case .won: break
        case .lost: return nil
        case .parentChanged(let parent):
            if try await isGivenUp(parent) { throw RejectedParent(parent: parent, child: order.title) }
            throw PublishingError(
                "the stage \(order.title) was not published: the ledger and this host have different manifests for "
                    + "its parent \(parent). Build again")
        }
        guard try await putTag(publication, manifest) else { return nil }
        let added = order.content.layers.last?.byteCount
        return try tags.remember(id, manifest.digest).published(id, repo: tags.name, isRemote: true, added: added)
    }

    /// False when the publication came to nothing: its tag is somebody's, or others gave it up meanwhile.
    func putTag(_ publication: Publication, _ manifest: EncodedDocument) async throws -> Bool {
        let id = publication.id
        // A tag that exists is somebody's: it is never overwritten.
        let found = try await tags.tagged(id)
        guard found == nil || found == manifest.digest, try await makeTag(id, manifest, of: publication.image) else {
            try await ledger.mark(publication, as: .rejected)
            return false
        }
        let state = try await ledger.mark(publication, as: .tagged)
        guard state != .tagged else { return true }
        // Given up before it had its tag: nobody may choose it by that. One that was taken for cleaned away is found by it.
        if state == .rejected { try await putRejected(id) }
        return false
    }

    /// Returns when the tag can be read; false when it is another build's. A registry may report a failure for a request that
    /// it has carried out, so the tag's content decides.
    func makeTag(_ id: StageID, _ manifest: EncodedDocument, of image: Publication.Image) async throws -> Bool {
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
        var (waited, delay) = (Duration.zero, Self.lagDelayMin)
        while true {
            if let stored = try await tags.tagged(id) { return stored }
            guard waited < Self.tagLagMax else {
                throw PublishingError(
                    "the registry accepted the tag \(tags.name):\(id), but does not serve it after "
                        + "\(Self.tagLagMax.components.seconds) s. Check the registry and build again")
            }
            try await clock.sleep(for: delay)
            (waited, delay) = (waited + delay, min(delay * 2, Self.lagDelayMax))
        }
    }

    /// What the stage was made of, as this host knows it: the ledger compares, and is not asked before. That which it was
    /// built on comes first; more than a record takes are not compared.
    private func parents(_ order: PublishRequest) async throws -> [Publication.Parent] {
        var parents: [Publication.Parent] = []
        for id in ((order.parent.map { [$0] } ?? []) + order.sources).prefix(PublicationLimits.parentsMax) {
            parents.append(Publication.Parent(id: id, manifest: try await tags.summary(id).manifestDigest))
        }
        return parents
    }

    /// The repo may have had parents before there was a ledger, or have them again: they are recorded then, one after the
    /// other.
    private func propose(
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
            // Who is faster here records the same.
            let found = Publication.Parent(id: parent, manifest: known.manifest)
            if known.state.isUsable, publication.parents.contains(found) { continue }
            guard try await bringBack(known, list.version) != nil else { return proposed }
        }
        return try await ledger.append(publication, on: version, clock: clock)
    }

    /// Whether nobody may build on it any more. Its tags say so from then on: who plans looks at them alone.
    private func isGivenUp(_ parent: StageID) async throws -> Bool {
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
