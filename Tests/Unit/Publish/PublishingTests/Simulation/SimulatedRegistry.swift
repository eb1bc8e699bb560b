// A registry that several builders publish to at once, and the rules that hold of it after everything that happens.
import Digests
import LedgerTesting
import Ledgers
import MeshSimulation
import Solver
import Stages
import Synchronization

@testable import Publishing

final class SimulatedRegistry: Sendable {
    struct Image: Sendable {
        let summary: StageSummary
        let manifestBytes: [UInt8]
        /// The stage that it was built on; a record names all that it was made of.
        var parent: StageID?
        /// As it was ordered; nil where nobody builds on it.
        var content: StageContent?
    }

    private struct Tag {
        /// Nil for one that only says something, or is being made.
        let manifest: BlobDigest?
        /// Listings have it from then on.
        let listedAt: Duration
        var readableAt = Duration.zero
    }

    private struct State {
        var tags: [String: Tag] = [:]
        /// By their manifests. Their blobs are there before anybody speaks of them.
        var images: [BlobDigest: Image] = [:]
        /// What builds were told to be published.
        var reported: Set<StageID> = []
        var readLag = Duration.zero
        /// Another publisher's manifest, which gets the next stage tag first.
        var rival: BlobDigest?
    }

    /// Listings of some registries lag behind.
    private static let lagMax = 3_000

    let world: SimulatedWorld
    let ledger: SimulatedLedger
    /// It honours `last=`.
    let listsRanges: Bool
    private let state = Mutex(State())

    init(_ world: SimulatedWorld, _ ledger: SimulatedLedger, listsRanges: Bool = false) {
        self.world = world
        self.ledger = ledger
        self.listsRanges = listsRanges
    }

    /// With a ledger of its own.
    static func drawn(
        _ seed: UInt64, _ world: SimulatedWorld, _ faults: LedgerFaults = .many
    ) -> SimulatedRegistry {
        let random = SeededGenerator(seed: ~seed)
        return SimulatedRegistry(
            world, SimulatedLedger(random: random, clock: world.clock, faults: faults, epoch: "first"),
            listsRanges: seed.isMultiple(of: 2))
    }

    // MARK: What builders ask

    func listed() -> [String] {
        let now = world.clock.now.elapsed
        return state.withLock { $0.tags.filter { $0.value.listedAt <= now }.keys.sorted() }
    }

    func manifest(at tag: String) -> BlobDigest? { state.withLock { $0.tags[tag]?.manifest } }

    func readable(at id: StageID) -> BlobDigest? {
        let now = world.clock.now.elapsed
        return state.withLock { $0.tags[id.description].flatMap { $0.readableAt <= now ? $0.manifest : nil } }
    }

    /// Stage tags that are made from now on can be read only after `lag`.
    func delayReads(by lag: Duration) { state.withLock { $0.readLag = lag } }

    func giveNextTag(to rival: BlobDigest) { state.withLock { $0.rival = rival } }

    /// True when the rival has just made the tag.
    func loseRace(for id: StageID) -> Bool {
        guard let rival = state.withLock({ $0.rival.take() }) else { return false }
        put(rival, at: id)
        return true
    }

    func image(_ manifest: BlobDigest) -> Image? { state.withLock { $0.images[manifest] } }

    func push(_ image: Image) { state.withLock { $0.images[image.summary.manifestDigest] = image } }

    func put(_ manifest: BlobDigest, at id: StageID) {
        let lag = world.chance(20) ? Duration.milliseconds(world.below(Self.lagMax)) : .zero
        let now = world.clock.now.elapsed
        let tag = Tag(manifest: manifest, listedAt: now + lag, readableAt: now + state.withLock { $0.readLag })
        let before = state.withLock { state in
            let before = state.tags[id.description]?.manifest
            if before == nil { state.tags[id.description] = tag }
            return before
        }
        world.require(before == nil || before == manifest, "the tag \(id) was overwritten")
        guard before == nil else { return }
        world.say("\(id) holds \(manifest.hex.prefix(8))")
        world.add(id, content: image(manifest)?.content ?? StageContent(root: .scratch), labels: labels(manifest))
    }

    /// As docker-registry begins to make a tag: it is listed, and holds nothing.
    func beginTag(_ id: StageID) {
        let now = world.clock.now.elapsed
        state.withLock { $0.tags[id.description] = Tag(manifest: nil, listedAt: now) }
    }

    func putMarker(_ tag: String) {
        let now = world.clock.now.elapsed
        let isLoss = state.withLock { state in
            state.tags[tag] = Tag(manifest: nil, listedAt: now)
            return state.reported.contains { $0.description + TagListing.rejectedSuffix == tag }
        }
        world.say("the tag \(tag) is made")
        world.require(!isLoss, "a build was told that this is published: \(tag)")
    }

    /// As somebody who cleans the repo does.
    func remove(_ id: StageID) { state.withLock { $0.tags[id.description] = nil } }

    // MARK: Rules

    /// A build goes on with `id`.
    func noteReport(_ id: StageID, _ manifest: BlobDigest?) {
        state.withLock { _ = $0.reported.insert(id) }
        checkPublished(id, manifest)
    }

    private func checkPublished(_ id: StageID, _ manifest: BlobDigest?) {
        checkNamed(id, manifest)
        world.require(ledger.find(id)?.state == .tagged, "\(id) is reported before the ledger has it as tagged")
    }

    /// Who finds a tag may be faster than who writes down that it stands.
    func checkNamed(_ id: StageID, _ manifest: BlobDigest?) {
        let known = ledger.find(id)
        world.require(manifest != nil && self.manifest(at: id.description) == manifest, "the tag \(id) is another's")
        world.require(known?.manifest == manifest, "\(id) is another publication in the ledger")
        world.require(known?.state != .rejected, "\(id) is rejected, and a build names it")
    }

    /// The ledger's whole history, change by change.
    func checkHistory() {
        var lists: [StageDigest: [Publication]] = [:]
        for change in ledger.history {
            switch change {
            case .recorded(let publication):
                checkParents(publication, lists)
                let rivals = lists[publication.id.digest, default: []].filter {
                    $0.state.isUsable && parent($0) == parent(publication) && isRival($0, of: publication)
                }
                world.require(rivals.isEmpty, "\(publication.id) can be chosen beside \(rivals.map(\.id))")
                lists[publication.id.digest, default: []].append(publication)
            case .marked(let id, let state):
                guard let place = lists[id.digest]?.firstIndex(where: { $0.id == id }) else { continue }
                let isLoss = lists[id.digest]?[place].state == .tagged && state == .rejected
                world.require(!isLoss, "\(id) was published, and is given up")
                lists[id.digest]?[place].state = state
            case .forgotten(let id): lists[id.digest]?.removeAll { $0.id == id }
            }
        }
    }

    /// One winner for each context of a selection. A publisher without a record takes any stage that is there.
    private func isRival(_ earlier: Publication, of publication: Publication) -> Bool {
        if let head = MappingCommit(labels: labels(publication.manifest), mapping: Branches.mapping),
            !Branches.allows(labels(earlier.manifest), at: head)
        {
            return false
        }
        guard let own = record(publication) else { return true }
        guard let other = record(earlier) else { return false }
        return other.inputs == own.inputs && other.supersedes ?? -1 >= own.supersedes ?? -1
    }

    private func record(_ publication: Publication) -> InputRecord? {
        InputRecord(labels: labels(publication.manifest), of: publication.id.digest)
    }

    private func labels(_ manifest: BlobDigest) -> [String: String] { image(manifest)?.summary.labels ?? [:] }

    private func parent(_ publication: Publication) -> StageID? { image(publication.manifest)?.parent }

    /// A child stands on what its parent's publication holds.
    private func checkParents(_ child: Publication, _ lists: [StageDigest: [Publication]]) {
        for parent in child.parents {
            let known = lists[parent.id.digest]?.first { $0.id == parent.id }
            world.require(
                known.map { $0.state.isUsable && $0.manifest == parent.manifest } ?? false,
                "\(child.id) stands on \(parent.id), which is not published")
            guard parent.id == self.parent(child) else { continue }
            world.require(
                child.image.diffIDs.starts(with: known?.image.diffIDs ?? []), "\(child.id) stands on lost layers")
        }
    }
}
