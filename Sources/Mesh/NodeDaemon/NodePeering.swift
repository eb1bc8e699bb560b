// Connects a node to its peers.
import BlobExchange
import Claims
import CommandSupport
import Gossip
import Linux
import Logging
import MeshPolicy
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import Settings
import Transport

/// `NodePeering` owns the parts of a node that keep it in the mesh: its links, its view, gossip and claims.
/// It sends nothing before `start`.
struct NodePeering {
    /// This log records the callers that the peers listener refuses.
    let refusals: Refusals
    let view: MeshView
    let links: PeerLinks
    let gossip: NodeGossip
    let claims: ClaimKeeper

    init(_ settings: NodeSettings, _ peers: PeerSettings, _ trust: NodeTrust, _ logger: Logger) throws {
        refusals = Refusals(at: "peers", logger: logger)
        let system = MeshSystem(
            name: settings.name, clock: .ofNode,
            refused: { [refusals] in refusals.note(.role, of: $0.name, $1) })
        view = MeshView(own: settings.name, denied: trust.denied)
        links = PeerLinks(
            system: system, context: trust.client, denied: trust.denied, logger: logger, measured: view.note)
        gossip = try NodeGossip(settings, Self.card(settings, peers, trust.leaf), trust, links, view, logger)
        claims = Self.claims(gossip.name, links, view)
    }

    /// Adds the tasks that run until the group is cancelled.
    func start(in group: inout DiscardingTaskGroup, trust: NodeTrust) {
        group.addTask { await links.run() }
        group.addTask { await links.closeIdle() }
        group.addTask { await gossip.run(refreshing: view) }
        group.addTask { await claims.run() }
        group.addTask { await DenialNews(trust.denied, links) { [view] in view.neighbors }.run() }
        group.addTask { await PolicyExchange(links).run(trust.policy) { [view] in view.neighbors } }
    }

    /// Returns the card that gossip spreads for this node.
    private static func card(_ settings: NodeSettings, _ peers: PeerSettings, _ leaf: [UInt8]) -> MemberInfo {
        var card = MemberInfo(peerAddress: peers.advertise.description, key: leaf)
        card.registryAddress = settings.registry.advertise.description
        card.zone = settings.zone
        card.slots = UInt32(clamping: settings.capacity.slots)
        card.transfers = UInt32(clamping: settings.capacity.transfers)
        card.memoryBytes = UInt64(clamping: settings.capacity.memory)
        card.version = NodeProcess.program
        // Builds that ask another node first must hear of the ledger, too.
        if case .etcd = settings.ledger { card.isVoter = true }
        return card
    }

    private static func claims(_ name: NodeName, _ links: PeerLinks, _ view: MeshView) -> ClaimKeeper {
        let world = ClaimKeeper.World(
            view: { view.homes }, desk: { try await links.desk(of: $0, in: view) },
            clock: .ofNode)
        return ClaimKeeper(own: name, firstNumber: UInt64(clamping: Clock.milliseconds()), world: world)
    }
}
