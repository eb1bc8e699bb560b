// The parts of a node that move layers and blobs: from and to peers, to registries, and through the node's own registry.
import BlobExchange
import BlobStore
import Executor
import Gossip
import Images
import Linux
import Logging
import MeshPolicy
import NodeState
import PeerConnections
import Registry
import RegistryServer
import RemoteExecution
import Settings
import Tasks
import Transport

struct NodeTransfers {
    /// The parts of the node that the transfers are built on.
    struct World {
        let store: Store
        let threads: BlockingThreads
        let links: PeerLinks
        let view: MeshView
        let trust: NodeTrust
        let refusals: Refusals
        let logger: Logger
    }

    /// The time between two checks for abandoned uploads to the registry.
    private static let uploadsInterval = Duration.seconds(60)

    let layers: PeerLayers
    let blobs: BlobService
    let access: ScopeAccess
    let uploads: UploadService
    let registry: NodeRegistry
    /// The client for upstreams and the remote cache. It has this host's credentials.
    let upstreams: RegistryClient
    /// The client for bases. It has no credentials: a private base comes from the order's client.
    let bases: RegistryClient

    init(_ settings: NodeSettings, authority: String, beliefs: GossipLocator, in world: World) throws {
        let store = world.store
        let threads = world.threads
        let links = world.links
        let logger = world.logger
        let view = world.view
        let trust = world.trust
        let ofNode = try RegistryConfiguration.ofNode(settings, logger)
        let configuration = ofNode.forConfiguredRegistries
        upstreams = RegistryClient(configuration)
        bases = RegistryClient(ofNode.forBases(settings, logger))
        layers = PeerLayers(
            store: store, links: links, threads: threads, nodes: { view.nearest }, beliefs: beliefs,
            distrust: trust.distrust, atOnce: settings.capacity.transfers, logger: logger)
        blobs = BlobService(store: store, threads: threads, arriving: layers.arriving)
        access = ScopeAccess(
            in: store, links: links, threads: threads, nodes: { view.nearest }, scope: trust.policy.scope)
        uploads = UploadService(
            UploadPolicy(settings, buildClass: trust.policy.buildClass), store: store, registries: configuration,
            refusals: world.refusals, logger: logger)
        registry = try NodeRegistry(
            settings.registry, authority: authority, refusal: { trust.denied.refusal(of: $0) },
            members: { view.rows.map(\.card.registryAddress) }, store: store, threads: threads,
            missing: SourcesInOrder(
                peers: PeerRegistries(links, beliefs: beliefs, distrust: trust.distrust) { view.nearest },
                upstreams: UpstreamRegistries(settings.registry.upstreams, upstreams, distrust: trust.distrust),
                distrust: trust.distrust, isOwn: { settings.registry.isOwn($0.text) }), logger: logger)
    }

    /// Runs until it is cancelled.
    func dropIdleUploads() async {
        while await Ticks.next(Self.uploadsInterval) { registry.service.dropIdleUploads() }
    }

    func shutdown() async {
        for client in [upstreams, bases] { try? await client.shutdown() }
        await uploads.shutdown()
    }
}
