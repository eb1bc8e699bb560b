// A simulated registry as one host sees it: answers take their time, and nobody gets them whose build was killed.
import Digests
import Images
import Ledgers
import MeshSimulation
import Solver
import Synchronization

@testable import Publishing

/// What a host was told of a repo's tags.
final class Listings: Sendable {
    private let told = Mutex<(last: TagListing?, count: Int)>((nil, 0))

    var last: TagListing? { told.withLock { $0.last } }
    var count: Int { told.withLock { $0.count } }

    func note(_ listing: TagListing) { told.withLock { $0 = (listing, $0.count + 1) } }
}

final class Warnings: Sendable {
    let texts = Mutex<[String]>([])
}

struct SimulatedTags: StageTags {
    let builder: String
    let simulated: SimulatedRegistry
    /// Milliseconds.
    let offset: Int64
    /// How long whoever has the parts of a publication takes to give them.
    var partsTime = Duration.zero
    let listings = Listings()
    let warnings = Warnings()

    let name = DrawnProject.repo
    let isLockNamed = false
    /// Builds have left it that ask no ledger.
    static let strangersTag = "client-id-werf-1"

    /// Of 100 tags: the registry makes them, and says that it failed.
    private static let unsaidPuts = 10

    /// Of 100 pages: they do not show the whole range.
    private static let uselessRanges = 10

    private struct Unsaid: Error {}

    private var world: SimulatedWorld { simulated.world }

    /// The question takes its time before it is heard, and the answer afterwards.
    private func ask<Value>(_ question: () throws -> Value) async throws -> Value {
        try await world.pass(longest: 30)
        let value = try question()
        try await world.pass(longest: 30)
        return value
    }

    func listed() async throws -> TagListing {
        try await ask {
            let listing = TagListing(simulated.listed(), now: world.milliseconds + offset)
            listings.note(listing)
            return listing
        }
    }
    func listed(startingWith prefix: String) async throws -> [String]? {
        guard simulated.listsRanges, !world.chance(Self.uselessRanges) else { return nil }
        return try await ask { simulated.listed().filter { $0.hasPrefix(prefix) } }
    }
    func lastListed() async -> TagListing? { listings.last }
    func hasStrangers(_ listing: TagListing) -> Bool { listing.others.contains(Self.strangersTag) }
    func tagged(_ id: StageID) async throws -> BlobDigest? { try await ask { simulated.readable(at: id) } }
    func acceptedForm(of manifest: EncodedDocument) async throws -> EncodedDocument { manifest }
    func put(_ manifest: EncodedDocument, at id: StageID) async throws {
        try await ask {
            if simulated.loseRace(for: id) { throw TagTaken() }
            simulated.put(manifest.digest, at: id)
        }
        if world.chance(Self.unsaidPuts) { throw Unsaid() }
    }
    func putMarker(_ tag: String) async throws { try await ask { simulated.putMarker(tag) } }

    func summary(_ id: StageID) async throws -> StageSummary { try await ask { try image(id).summary } }
    func image(of id: StageID) async throws -> Publication.Image { try await ask { try image(id).recorded } }

    private func image(_ id: StageID) throws -> SimulatedRegistry.Image {
        guard let image = simulated.readable(at: id).flatMap(simulated.image) else {
            throw UnusableStage(description: "it is not there", isEmpty: true)
        }
        return image
    }

    func remember(_ id: StageID, _ digest: BlobDigest) throws -> StageSummary {
        guard let image = simulated.image(digest) else { throw PublishingError("\(digest) was never pushed") }
        return image.summary
    }

    /// Only who made a large manifest has its bytes.
    func completed(_ publication: Publication) async throws -> EncodedDocument? {
        let isOwn = publication.nonce.hasPrefix(builder + "-")
        if partsTime > .zero { try await world.clock.sleep(for: partsTime) }
        return try await ask {
            guard isOwn || !publication.image.manifestBytes.isEmpty else { return nil }
            return simulated.image(publication.manifest).map {
                EncodedDocument(bytes: $0.manifestBytes, mediaType: .dockerManifest)
            }
        }
    }

    func clockOffsets() async throws -> [String: Int64] { try await ask { ["registry": offset] } }
    func warnOfClock(_ warning: String) { warnings.texts.withLock { $0.append(warning) } }
}
