// Assembles a node from its parts.
import BlobExchange
import BlobStore
import CommandSupport
import Executor
import Gossip
import Ledgers
import Linux
package import Logging
import MeshPolicy
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RemoteExecution
import Reports
import Sandbox
package import Settings
import SystemPackage
import VoterSupervisor

/// `NodeProcess` is a running mesh node. Its initializer opens the store and connects the parts, and `run` binds the
/// listeners and starts the parts.
package struct NodeProcess {
    static let program = "weft-" + Program.version

    let settings: NodeSettings
    let peers: PeerSettings
    let logger: Logger
    let trust: NodeTrust
    let store: Store
    let threads: BlockingThreads
    let peering: NodePeering
    let transfers: NodeTransfers
    let cleaning: StoreEvictor
    let bounds: StepBounds
    let ledger: NodeLedger
    let execution: NodeExecution
    /// This is nil if the config gives no address for the locks.
    let locks: NodeLocks?
    let dashboard: NodeDashboard?

    package init(_ settings: NodeSettings, _ logger: Logger) throws {
        guard let tls = settings.tls, let peers = settings.peers else {
            throw UsageError(
                "the config has only one of `tls` and `peers`: a mesh node needs both, a standalone registry neither")
        }
        self.settings = settings
        self.peers = peers
        self.logger = logger
        if settings.runsSteps { try HostProbes.requireForSteps(store: settings.store) }
        var facts = try Self.facts(settings, peers)
        facts.unpacksLayers = HostMounts.hasOwnNamespace
        store = try NodeStore.open(settings.store, logger)
        trust = try NodeTrust(settings, tls, logger)
        threads = BlockingThreads()
        if settings.runsSteps { try RuntimeState.makeDirectory() }
        try RuntimeState.reapDead(of: store) { event in
            if case .warning(let text) = event { logger.warning("\(text)") }
        }

        peering = try NodePeering(settings, peers, trust, logger)
        transfers = try NodeTransfers(
            settings, authority: tls.authority, beliefs: GossipLocator(peering.gossip.availability),
            in: .init(
                store: store, threads: threads, links: peering.links, view: peering.view, trust: trust,
                refusals: peering.refusals, logger: logger))

        cleaning = StoreEvictor.ofNode(store, settings, logger)
        bounds = try StepBounds(trust.policy, store, threads, cleaning, logger)
        facts.unenforced = bounds.unenforced.keys
        let world = NodeVoter.World(peering.view, peering.links) { [card = peering.gossip.card] votes in
            card.change { $0.isVoter = votes }
        }
        ledger = NodeLedger(settings, peers, world, logger)
        locks = try NodeLocks(settings, ledger, logger)
        execution = NodeExecution(
            settings, facts, store: store, threads: threads, trust: trust, peering: peering, transfers: transfers,
            bounds: bounds, ledger: ledger, logger: logger)
        dashboard = try settings.dashboard.map { [trust, execution, peering] in
            try NodeDashboard($0, trust, execution.host, execution.desk, peering.links, logger)
        }
    }

    private static func facts(_ settings: NodeSettings, _ peers: PeerSettings) throws -> NodeHost.Facts {
        let capacity = settings.capacity
        return NodeHost.Facts(
            name: settings.name, version: program, zone: settings.zone, peerAddress: peers.advertise.description,
            registryAddress: settings.registry.advertise.description, slots: capacity.slots,
            transfers: capacity.transfers, memoryBytes: Int64(capacity.memory),
            locksAddress: settings.locks?.reachable(from: peers.advertise)?.description ?? "",
            platforms: try NodeRequirements.platforms(settings.platforms), dashboardURL: settings.dashboard?.url ?? "")
    }
}
