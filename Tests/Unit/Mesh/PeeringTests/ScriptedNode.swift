// A client and one node, which answers calls as the test says: what a build's way to a worker does with the answers.
import Digests
import Images
import MeshProtocol
import PeerConnections
import RPC
import Registry
import Reports
import Stages
import Synchronization

@testable import BuildInputs
@testable import Fetching
@testable import Linux
@testable import RemoteExecution

struct ScriptedNode: NodeServices {
    var lacks: @Sendable (NeedsQuery) async -> Lacking = { _ in Lacking(objects: [], layers: []) }
    var makes: @Sendable (ShippedRequest) async -> [StageOutcome] = { _ in [.stopped] }
    var has: @Sendable (LayerQuery) -> [LayerBlob] = { _ in [] }
    var hashes: @Sendable (ImportQuery) -> ImportAnswer = { _ in .unavailable(reason: "") }

    func lacking(_ query: NeedsQuery) async -> Lacking { await lacks(query) }
    func perform(_ order: ShippedRequest, events: EventQueue) async -> ShardOutcome { ShardOutcome(await makes(order)) }

    func card() async -> NodeInfo {
        NodeInfo(
            name: "node", version: "1", zone: "", peerAddress: "", registryAddress: "", slots: 1, transfers: 1,
            memoryBytes: nil, isDraining: false, running: 0, waiting: 0)
    }

    func members() async -> MemberRows { MemberRows(rows: []) }
    func gossip(_ packet: GossipPacket, from peer: PeerIdentity) async -> GossipPacket { packet }
    func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer { .init(rows: [], holders: []) }
    func remembered(_ query: StepQuery) async -> CachedSteps { CachedSteps(steps: [:]) }
    func layerBlobs(_ query: LayerQuery) async -> LayerBlobs { LayerBlobs(blobs: has(query)) }
    func importChecksum(_ query: ImportQuery) async -> ImportAnswer { hashes(query) }
    func patchConflict(_ query: PatchQuery) async -> PatchAnswer { .unavailable(reason: query.build) }
    func claim(_ query: ClaimQuery, from peer: PeerIdentity) async -> ClaimAnswers { ClaimAnswers(answers: []) }
    func refresh(_ claims: ClaimRefresh, from peer: PeerIdentity) async {}
    func release(_ releases: ClaimReleases, from peer: PeerIdentity) async {}
    func certificate(_ query: CertificateQuery, from peer: PeerIdentity) async -> CertificateAnswer { .keyless }
    func ledger(_ query: LedgerQuery, from peer: PeerIdentity) async -> LedgerAnswer { .voters([]) }
    func drain(_ reason: String, for peer: PeerIdentity) async {}
    func resume(_ reason: String, for peer: PeerIdentity) async {}
}

/// Other nodes, as a client asks them for layers: none has any.
final class EmptyPlaces: LayersElsewhere {
    private let state = Mutex<[BlobDigest]>([])

    /// What was looked for.
    var asked: [BlobDigest] { state.withLock { $0 } }

    func bring(_ layer: LayerID, report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Bool {
        state.withLock { $0.append(layer.diffID) }
        return false
    }

    func bring(
        blob: Descriptor, of diffID: BlobDigest, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool { false }
}

struct ScriptedMesh {
    let nodes: TestNodes
    let client: TestNode
    let node: TestNode
    let elsewhere = EmptyPlaces()
    private let verdicts: StepVerdicts
    private let registry: RegistryClient

    /// - Parameter absenceMax: how long the client looks for the node when its link breaks.
    init(absenceMax: Duration = .zero) async throws {
        nodes = try TestNodes(absenceMax: absenceMax)
        client = try await nodes.add("client")
        node = try await nodes.add("node")
        verdicts = try Makers().verdicts(nil)
        registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: nodes.logger))
    }

    /// Runs `body` with the client's way to the worker of the node, which answers by `script`.
    func run(_ script: ScriptedNode, _ body: (RemoteWorker) async throws -> Void) async throws {
        let desk = NodeService.open(script, on: node.links.system)
        let names = Mutex(0)
        let build = RemoteWorker.Build(
            name: "b", links: client.links,
            fetcher: LayerFetcher(
                store: client.store, registry: registry, elsewhere: elsewhere),
            shipment: { _ in RequestFiles() }, store: client.store, threads: BlockingThreads(count: 2),
            nodeName: { _ in "node" },
            newName: {
                names.withLock { names in
                    names += 1
                    return "ear-\(names)"
                }
            }, partition: "ci", verdicts: verdicts, sshExchange: { _ in throw CancellationError() })
        let worker = RemoteWorker(build, at: node.address)
        do {
            try await nodes.running { try await body(worker) }
        } catch {
            try await registry.shutdown()
            throw error
        }
        try await registry.shutdown()
        withExtendedLifetime(desk) {}
    }

    /// Stages without a name, so that nobody has to sign what comes of them.
    static func order(_ number: Int, root: ContentRoot = .scratch, on layers: [LayerID] = []) -> ExecRequest {
        ExecRequest(
            stage: StageIndex(image: 0, number: number),
            title: StageTitle(image: "app", name: "RUN\(number)", text: "RUN true", place: ""), digest: nil,
            work: .config, parent: StageContent(root: root, layers: layers), sources: [:], isRemembered: false,
            origins: nil)
    }

    /// An image without layers.
    static func emptyBase() throws -> BaseImage {
        let config = ImageConfig(platform: Platform(os: "linux", architecture: "amd64"))
        let manifest = Manifest(config: config.encoded().descriptor, layers: [])
        return BaseImage(
            reference: try ImageReference("alpine:3.20"), manifestDigest: manifest.encoded().digest,
            manifest: manifest, config: config)
    }
}
