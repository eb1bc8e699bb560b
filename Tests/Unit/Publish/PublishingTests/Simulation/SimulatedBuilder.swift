// One who publishes to a simulated registry, by the rules of `PublishProtocol`: the host of a build, with a clock of its own.
import Digests
import Images
import Ledgers
import Locks
import MeshSimulation
import Reports
import Solver
import Stages

@testable import Publishing

struct SimulatedBuilder: Publisher {
    /// Other hosts hold other locks.
    struct OwnLocks: PublishLock, HeldLock {
        func take(project: String, digest: StageDigest) async throws -> any HeldLock { self }
        func release() {}
    }

    let builder: String
    let registry: SimulatedRegistry
    let agreement: PublishProtocol
    let own: SimulatedTags

    /// Milliseconds that a clock may be off, and a little more.
    private static let offsetMax = 2_100
    /// As `--publish-timeout`.
    private static let patience = Duration.seconds(300)

    /// - Parameters:
    ///   - ledger: nil: the registry's.
    ///   - offset: milliseconds by which the host's clock is wrong; nil: drawn.
    init(
        _ builder: String, _ registry: SimulatedRegistry, ledger: (any Ledger)? = nil, offset: Int64? = nil,
        partsTime: Duration = .zero
    ) {
        let world = registry.world
        let offset = offset ?? Int64(world.below(2 * Self.offsetMax) - Self.offsetMax)
        let told = ToldLedger(ledger: ledger ?? registry.ledger, builder: builder, world: world)
        self.builder = builder
        self.registry = registry
        own = SimulatedTags(builder: builder, simulated: registry, offset: offset, partsTime: partsTime)
        agreement = PublishProtocol(
            tags: own,
            ledger: RetryingLedger(told, limit: Self.patience, clock: world.clock) {
                world.say("\(builder): \($0)")
            },
            locks: OwnLocks(), project: "shop", isSharedUnknown: false, now: { world.milliseconds + offset },
            nonce: { "\(builder)-\(world.below(.max))" }, clock: world.clock,
            report: { world.say("\(builder): \(BuildRun.line($0))") })
    }

    func tags() async throws -> [String] {
        let names = registry.listed()
        own.listings.note(TagListing(names, now: agreement.now()))
        return names
    }

    func describe(_ id: StageID) async throws -> PublishedStage? { try await agreement.records.describe(id) }

    func publish(_ order: PublishRequest) async throws -> (PublishedStage, isAdopted: Bool) {
        let image = try image(order)
        registry.push(image)
        let (published, isAdopted) = try await agreement.decide(
            order, EncodedDocument(bytes: image.manifestBytes, mediaType: .dockerManifest), image.recorded)
        registry.noteReport(published.id, published.facts.manifestDigest)
        return (published, isAdopted)
    }

    /// No two are equal, and some manifests are too large for the ledger.
    private func image(_ order: PublishRequest) throws -> SimulatedRegistry.Image {
        var below: [BlobDigest] = []
        if case .published(let id) = order.content.root {
            guard let parent = registry.manifest(at: id.description).flatMap(registry.image) else {
                throw PublishingError("\(order.title) stands on \(id), which is not there")
            }
            below = parent.summary.diffIDs
        }
        let name = Array("\(agreement.nonce()) of \(order.digest)".utf8)
        let filler = registry.world.chance(10) ? PublicationLimits.manifestBytesMax : 0
        let bytes = name + [UInt8](repeating: 0, count: filler)
        let summary = StageSummary(
            manifestDigest: BlobDigest(of: bytes), configDigest: BlobDigest(of: name), createdAt: nil, byteCount: 1,
            labels: order.labels, diffIDs: below + order.content.layers.map(\.diffID), boot: nil)
        return SimulatedRegistry.Image(
            summary: summary, manifestBytes: bytes, parent: order.parent, content: order.content)
    }
}

extension SimulatedRegistry.Image {
    var recorded: Publication.Image {
        Publication.Image(manifestBytes: manifestBytes, config: summary.configDigest, diffIDs: summary.diffIDs)
    }
}
