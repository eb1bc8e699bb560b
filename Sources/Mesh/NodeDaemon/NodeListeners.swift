// Binds the sockets that a node listens on.
import BlobExchange
import Enrollment
import MeshAccess
import MeshPolicy
import NodeState
import PKI
import PeerConnections
import RPC
import RemoteExecution
import Settings
import Transport

/// `NodeListeners` holds the bound listeners of a node. The last three exist only if the config asks for them.
struct NodeListeners {
    let peers: Listener
    let registry: Listener
    let locks: Listener?
    private var dashboard: Listener?
    private(set) var metrics: Listener?

    var all: [Listener] { [peers, registry] + [locks, metrics, dashboard].compactMap(\.self) }

    init(of node: NodeProcess) async throws {
        let settings = node.settings
        let relay = RelayService(
            own: PeerAddress(host: node.peers.advertise.host, port: node.peers.advertise.port), node.peering.view,
            node.peering.links)
        peers = try await Self.bindPeers(of: node, relay)
        registry = try await node.transfers.registry.listen(settings.registry, logger: node.logger)
        locks = try await node.locks?.listen(node.logger)
        // The dashboard's default port yields to a configured one.
        let isTaken = settings.dashboard.map { !$0.isRequired && $0.listen.port == settings.metrics?.port } ?? false
        if !isTaken { dashboard = try await node.dashboard?.listen() }
        guard let address = settings.metrics else { return }
        metrics = try await Listener.bind(
            address: address.host, port: address.port, tls: nil,
            service: NodeMetrics(sources: metricsSources(of: node, relay)), limits: .pages, logger: node.logger)
    }

    private static func bindPeers(of node: NodeProcess, _ relay: RelayService) async throws -> Listener {
        let trust = node.trust
        let refusals = node.peering.refusals
        var service = PeerService(
            system: node.peering.links.system, blobs: node.transfers.blobs, uploads: node.transfers.uploads,
            relay: relay, caches: node.execution.caches.answer, access: node.transfers.access,
            registry: node.transfers.registry.forPeers, denied: trust.denied, refusals: refusals, logger: node.logger)
        service.policy = { await PolicyExchange.answer($0, from: $1, trust.policy) }
        service.refreshes = node.execution.refreshes.answer
        service.incompatible = node.peering.links.incompatible
        let routes = try TokenServices.add(
            to: service, trust.policy, node.peering.view, trust.denied, refusals, node.logger)
        return try await Listener.bind(
            address: node.peers.listen.host, port: node.peers.listen.port, tls: trust.server,
            service: VersionGate(before: routes, of: node.settings.name, noting: service.incompatible, refusals),
            limits: .peers, refusals: refusals, logger: node.logger)
    }

    private func metricsSources(of node: NodeProcess, _ relay: RelayService) -> NodeMetrics.Sources {
        NodeMetrics.Sources(
            host: node.execution.host, given: node.transfers.blobs.given, store: node.store,
            rows: { [view = node.peering.view] in view.rows }, member: node.peering.gossip.member,
            availability: node.peering.gossip.availability, calls: node.peering.links.system.counts,
            claims: node.peering.claims, verdicts: node.trust.verdicts, layers: node.transfers.layers,
            uploads: node.transfers.uploads, relay: relay, registry: node.transfers.registry.service,
            listeners: [("peers", peers), ("registry", registry)] + (locks.map { [("locks", $0)] } ?? [])
                + (dashboard.map { [("dashboard", $0)] } ?? []),
            distrust: node.trust.distrust, ledger: node.ledger, policy: node.trust.policy,
            certificateEnd: { [trust = node.trust] in (try? trust.files.read())?.peer.notAfter ?? 0 })
    }
}
