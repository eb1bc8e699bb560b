// A node while it runs: its store, its links, its view of the mesh, and the listeners; joined here and nowhere else.
import BlobExchange
import BlobStore
import Claims
import CommandSupport
import Digests
import Executor
import FoundationEssentials
import Gossip
import Images
import Ledgers
import Linux
package import Logging
import MeshPolicy
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RPC
import Registry
import RegistryServer
import RemoteCaching
import RemoteExecution
import Reports
import Sandbox
package import Settings
import SystemPackage
import TLS
import Transport
import VoterSupervisor

package struct NodeProcess {
    let settings: NodeSettings
    let peers: PeerSettings
    let logger: Logger
    let trust: NodeTrust
    let store: Store
    /// For upstreams, with this host's credentials.
    let registry: RegistryClient
    /// For bases, without any: an order may name every repo. What asks for credentials comes from the order's client.
    let bases: RegistryClient
    let threads: BlockingThreads
    let links: PeerLinks
    let view: MeshView
    let gossip: NodeGossip
    let claims: ClaimKeeper
    let layers: PeerLayers
    let blobs: BlobService
    let access: ScopeAccess
    let uploads: UploadService
    let ownRegistry: NodeRegistry
    let cleaning: StoreEvictor
    let bounds: StepBounds
    let ledger: NodeLedger
    let host: NodeHost
    let caches: CacheExchange
    /// Held: the system knows its actors weakly.
    private let desk: NodeDesk
    /// Of the peers listener.
    let refusals: Refusals
    /// Nil where the config names no address for them.
    let locks: NodeLocks?
    let dashboard: NodeDashboard?

    package init(_ settings: NodeSettings, _ logger: Logger) throws {
        guard let tls = settings.tls, let peers = settings.peers else {
            throw UsageError(
                "the config has only one of `tls` and `peers`: a mesh node needs both, a standalone registry neither")
        }
        (self.settings, self.peers, self.logger) = (settings, peers, logger)
        if settings.runsSteps { try HostProbes.requireForSteps(store: settings.store) }
        var facts = try Self.facts(settings, peers)
        facts.unpacksLayers = HostMounts.hasOwnNamespace
        try FileManager.default.createDirectory(atPath: settings.store, withIntermediateDirectories: true)
        let trust = try NodeTrust(settings, tls, logger)
        self.trust = trust
        store = try Store(root: FilePath(settings.store)) { logger.info("\($0)") }
        threads = BlockingThreads()
        if settings.runsSteps { try RuntimeState.makeDirectory() }
        try RuntimeState.reapDead(of: store) { event in
            if case .warning(let text) = event { logger.warning("\(text)") }
        }
        let configuration = try RegistryConfiguration.ofNode(settings)
        (registry, bases) = (RegistryClient(configuration), RegistryClient(configuration.withoutCredentials))

        let refusals = Refusals(at: "peers", logger: logger)
        self.refusals = refusals
        let system = MeshSystem(
            name: settings.name, program: Self.program,
            clock: .ofNode,
            refused: { refusals.note(.role, of: $0.name, $1) })
        let view = MeshView(own: settings.name, denied: trust.denied)
        self.view = view
        links = PeerLinks(
            system: system, context: trust.client, denied: trust.denied, logger: logger, measured: view.note)
        gossip = try NodeGossip(settings, Self.card(settings, peers, trust.leaf), trust, links, view, logger)
        claims = Self.claims(gossip.name, links, view)

        let beliefs = GossipBeliefs(gossip.availability)
        layers = PeerLayers(
            store: store, links: links, threads: threads, nodes: { view.nearest }, beliefs: beliefs,
            distrust: trust.distrust, atOnce: settings.capacity.transfers, logger: logger)
        blobs = BlobService(store: store, threads: threads, arriving: layers.arriving)
        let policy = trust.policy
        access = ScopeAccess(in: store, links: links, threads: threads, nodes: { view.nearest }, scope: policy.scope)
        uploads = UploadService(
            UploadPolicy(settings, buildClass: policy.buildClass), store: store, registries: configuration,
            refusals: refusals, logger: logger)
        ownRegistry = try NodeRegistry(
            settings.registry, authority: tls.authority, refusal: { trust.denied.refusal(of: $0) },
            members: { view.rows.map(\.card.registryAddress) }, store: store, threads: threads,
            missing: SourcesInOrder(
                peers: PeerRegistries(links, beliefs: beliefs, distrust: trust.distrust) { view.nearest },
                upstreams: UpstreamRegistries(settings.registry.upstreams, registry, distrust: trust.distrust),
                distrust: trust.distrust, isOwn: { settings.registry.isOwn($0.text) }), logger: logger)

        cleaning = StoreEvictor.ofNode(store, settings, logger)
        bounds = try StepBounds(policy, store, threads, cleaning, logger)
        let world = NodeVoter.World(view, links) { [card = gossip.card] votes in card.change { $0.isVoter = votes } }
        ledger = NodeLedger(settings, peers, world, logger)
        locks = try NodeLocks(settings, ledger, logger)
        let fetcher = CacheFetcher(links: links, logger: logger) { view.nearest }
        var runner = Self.runner(store, bases, threads, layers, fetcher, trust.verdicts, logger)
        var surroundings = Self.surroundings(settings, view, gossip, trust, bounds, claims, ledger, refusals, store)
        surroundings.viewer = { try await trust.viewer($0) }
        surroundings.classSlots = { [bounds] in bounds.classSlots }
        surroundings.given = blobs.given
        surroundings.remoteCache = NodeCache(settings.cache, runner, store, threads, registry, trust.verdicts, logger)
        surroundings.connect(&runner)
        host = NodeHost(
            facts, store: store, runner: runner, layers: layers,
            contexts: PeerContexts(store: store, links: links, nodes: { view.nearest }), access: access,
            threads: threads,
            health: NodeHealth.of(runner, bounds, logger), records: Self.records(policy, store),
            surroundings: surroundings, logger: logger)
        host.restoreDrain()
        caches = CacheExchange(host, links: links) { view.nearest }
        desk = NodeDesk.open(host, on: system)
        dashboard = try settings.dashboard.map { [host, desk, links] in
            try NodeDashboard($0, trust, host, desk, links, logger)
        }
    }
}
