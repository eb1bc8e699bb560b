// Checks the clock, chooses a publication's timestamp and records it in the ledger (Publishing.md).
import Digests
import Images
import Ledgers
import Solver
import Stages

extension PublishProtocol {
    /// Milliseconds that this host's clock may be off half of the others (Publishing.md).
    private static let clockOffsetMax: Int64 = 2_000

    /// The oldest of equal stages is chosen, so one with a wrong time would displace others or never be chosen. A host
    /// without a mesh can compare only with the registry's clock, which may be wrong itself, so it only gets a warning.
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

    /// Records the publication and writes its tag. Returns nil when another builder was faster.
    func record(
        _ order: PublishRequest, _ manifest: EncodedDocument, _ image: Publication.Image, _ list: PublicationList,
        _ listing: TagListing
    ) async throws -> PublishedStage? {
        var timestamp = Self.timestamp(
            of: order, now: now(), after: [listing.greatestTimestamp(of: order.digest), list.greatestTimestamp])
        if order.selection.anchor != nil {
            let given =
                [listing.leastTimestamp(of: order.digest)].compactMap(\.self) + list.publications.map(\.id.timestamp)
            timestamp = given.min().map { Timestamps.before($0, now: now()) } ?? timestamp
        }
        let id = try Self.stageID(order, timestamp)
        let commit = order.labels[StageLabel.commitName] ?? ""
        let publication = Publication(
            id: id, nonce: nonce(), image: image, parents: try await parents(order),
            commits: commit.isEmpty ? [] : [commit])
        switch try await records.propose(publication, on: list.version) {
        case .won: break
        case .lost: return nil
        case .parentChanged(let parent):
            if try await records.isGivenUp(parent) { throw RejectedParent(parent: parent, child: order.title) }
            throw PublishingError(
                "the stage \(order.title) was not published: the ledger and this host have different manifests for "
                    + "its parent \(parent). Build again")
        }
        guard try await writer.putTag(publication, manifest) else { return nil }
        let added = order.content.layers.last?.byteCount
        return try tags.remember(id, manifest.digest).published(id, repo: tags.name, isRemote: true, added: added)
    }

    /// Returns the stage's parents with the manifests that this host knows, for the ledger to compare. The stage that
    /// it was built on comes first, and those beyond a record's limit are not compared.
    private func parents(_ order: PublishRequest) async throws -> [Publication.Parent] {
        var parents: [Publication.Parent] = []
        for id in ((order.parent.map { [$0] } ?? []) + order.sources).prefix(PublicationLimits.parentsMax) {
            parents.append(Publication.Parent(id: id, manifest: try await tags.summary(id).manifestDigest))
        }
        return parents
    }

}
