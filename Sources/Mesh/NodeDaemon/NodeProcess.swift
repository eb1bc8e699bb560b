// A node while it runs: its store, its links, its view of the mesh, and the listeners; joined here and nowhere else.
import BlobExchange
import BlobStore
import Claims
import CommandSupport
import Digests
import Executor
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
    let threads: BlockingThreads
    let links: PeerLinks
    let view: MeshView
    let gossip: NodeGossip
    let claims: ClaimKeeper
    let transfers: NodeTransfers
    let cleaning: StoreEvictor
    let bounds: StepBounds
    let ledger: NodeLedger
    let host: NodeHost
    let caches: CacheMountExchange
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
        store = try NodeStore.open(settings.store, logger)
        let trust = try NodeTrust(settings, tls, logger)
        self.trust = trust
        threads = BlockingThreads()
        if settings.runsSteps { try RuntimeState.makeDirectory() }
        try RuntimeState.reapDead(of: store) { event in
            if case .warning(let text) = event { logger.warning("\(text)") }
        }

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

        transfers = try NodeTransfers(
            settings, authority: tls.authority, beliefs: GossipLocator(gossip.availability),
            in: .init(
                store: store, threads: threads, links: links, view: view, trust: trust, refusals: refusals,
                logger: logger))

        cleaning = StoreEvictor.ofNode(store, settings, logger)
        bounds = try StepBounds(trust.policy, store, threads, cleaning, logger)
        facts.unenforced = bounds.unenforced.keys
        let world = NodeVoter.World(view, links) { [card = gossip.card] votes in card.change { $0.isVoter = votes } }
        ledger = NodeLedger(settings, peers, world, logger)
        locks = try NodeLocks(settings, ledger, logger)
        let fetcher = CacheMountFetcher(links: links, logger: logger) { view.nearest }
        var runner = Self.runner(store, transfers.bases, threads, transfers.layers, fetcher, trust.verdicts, logger)
        var surroundings = Self.surroundings(settings, view, gossip, trust, bounds, claims, ledger, refusals, store)
        surroundings.viewer = { try await trust.viewer($0) }
        surroundings.classSlots = { [bounds] in bounds.classSlots }
        surroundings.given = transfers.blobs.given
        surroundings.remoteCache = NodeRemoteCache(
            settings.cache, runner, store, threads, transfers.upstreams, trust.verdicts, logger)
        surroundings.connect(&runner)
        host = NodeHost(
            facts, store: store, runner: runner, layers: transfers.layers,
            contexts: PeerContexts(store: store, links: links, nodes: { view.nearest }), access: transfers.access,
            threads: threads,
            health: NodeHealth.of(runner, bounds, logger), records: Self.records(trust.policy, store),
            surroundings: surroundings, logger: logger)
        host.restoreDrain()
        caches = CacheMountExchange(host, links: links) { view.nearest }
        desk = NodeDesk.open(host, on: system)
        dashboard = try settings.dashboard.map { [host, desk, links] in
            try NodeDashboard($0, trust, host, desk, links, logger)
        }
    }
}
