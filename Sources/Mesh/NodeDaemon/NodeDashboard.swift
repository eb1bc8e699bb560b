// A node's dashboard: its listener, and how it asks the other nodes with a viewer's token.
import BuildRecords
import CommandSupport
import Dashboard
import HTTPMessages
import Logging
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import RemoteExecution
import Settings
import TLS
import Transport

struct NodeDashboard {
    private let settings: DashboardSettings
    private let tls: CurrentTLSContext?
    private let service: DashboardService
    private let refusals: Refusals
    private let logger: Logger

    init(
        _ settings: DashboardSettings, _ trust: NodeTrust, _ host: NodeHost, _ desk: NodeService, _ links: PeerLinks,
        _ logger: Logger
    ) throws {
        self.settings = settings
        self.logger = logger
        tls = try settings.tls.map { try CurrentTLSContext(NodeRegistry.tls($0, nil)) }
        refusals = Refusals(at: "dashboard", logger: logger)
        let own = host.card().name
        service = DashboardService(hosts: settings.hosts, refusals: refusals) { token, _ in
            let viewer = try await trust.viewer(token)
            let mesh = MeshQueries(
                links.system, members: { await host.members().rows },
                desk: { $0.name == own ? desk : try await links.node(at: $0.address).desk },
                records: { node, query in
                    guard node.name != own else { return try await host.records(query, from: viewer) }
                    return try await links.recordCall(node, .forViewer(token: token, query))
                })
            return DashboardService.Viewer(name: viewer.name, mesh: mesh)
        }
    }

    /// Files whose change `reload` has to follow.
    var paths: [String] { settings.tls.map { [$0.certificate, $0.key] } ?? [] }

    func reload() throws { if let tls, let files = settings.tls { try tls.replace(by: NodeRegistry.tls(files, nil)) } }

    /// Nil if the default address is in use.
    func listen() async throws -> Listener? {
        do {
            return try await Listener.bind(
                address: settings.listen.host, port: settings.listen.port, tls: tls, service: service, limits: .pages,
                refusals: refusals, logger: logger)
        } catch TransportFailure.unreachable(let reason) {
            let problem =
                "cannot serve the dashboard at \(reason). Set `dashboard.listen` to a free address of this host"
            guard !settings.isRequired else { throw UsageError(problem) }
            logger.warning("\(problem)")
            return nil
        }
    }
}
