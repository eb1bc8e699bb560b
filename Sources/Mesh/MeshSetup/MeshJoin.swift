// `weft mesh join`: exchanges a token for a certificate, and sets this host up as the node or client that it names.
import CommandSupport
package import Enrollment
import FoundationEssentials
import Linux
import MeshAccess
import MeshAdmin
import MeshProtocol
import NodeState
package import PKI
import PeerConnections
import Settings
import SystemPackage

package struct MeshJoin {
    private let node: PeerAddress
    package let token: JoinToken

    /// - Parameter address: `HOST` or `HOST:PORT` of the first node.
    package init(address: String, token: String) throws {
        node = try Self.firstNode(address)
        self.token = try JoinToken(token)
    }

    static func firstNode(_ address: String, from origin: String = "the first argument") throws -> PeerAddress {
        let bare = (try? HostAddress(address))?.endpoint(port: MeshPorts.peers)
        guard let endpoint = Endpoint(bare ?? address), !address.hasPrefix("weft-") || (try? JoinToken(address)) == nil
        else {
            throw UsageError("\(origin) must be the first node's address, as in 10.0.0.1:\(MeshPorts.peers)")
        }
        return PeerAddress(host: endpoint.host, port: endpoint.port)
    }

    // MARK: Clients

    /// Nothing is written: the key is only in the text.
    package func identity(name: String?) async throws -> (peer: CertifiedPeer, text: String) {
        let enrolled = try await JoinClient(node, token).enroll(
            name: name ?? "ci", isNameFixed: name != nil, address: nil)
        let identity = MeshIdentity(
            certificate: enrolled.issued.pem, key: try enrolled.key.pem(), join: enrolled.response.nodes)
        return (enrolled.issued.peer, try identity.text())
    }

    package func asClient(
        name: String?, directory: String?, replaces: Bool
    ) async throws -> (peer: CertifiedPeer, config: String) {
        let home = ProcessInfo.processInfo.environment["HOME"].flatMap { $0.isEmpty ? nil : $0 + "/.weft" }
        guard let directory = (directory ?? home).map(NodeInstallation.absolute) else {
            throw UsageError("$HOME is not set: pass a directory for the client's config with --dir")
        }
        guard !CertificateFiles.exists(directory.appending(NodeInstallation.configName)) else {
            throw UsageError("\(directory) belongs to a node: pass another directory with --dir")
        }
        let config = directory.appending(ClientConfig.fileName)
        for path in [config, directory.appending(AuthorityCertificate.fileName)] where CertificateFiles.exists(path) {
            guard replaces else { throw AuthorityError.exists(path: path.string) }
        }
        try ClientConfig.prepare(directory)
        let user = UserAccount(id: UserAccount.effectiveID)?.name ?? "user"
        let client = try await JoinClient(node, token)
        let enrolled = try await client.enroll(
            name: name ?? HostNetwork.meshName("\(user)-\(HostNetwork.hostName)"), isNameFixed: name != nil,
            address: nil)
        try ClientConfig(issued: enrolled.issued, key: enrolled.key, authority: client.authority)
            .write(to: directory, join: enrolled.response.nodes)
        return (enrolled.issued.peer, config.string)
    }

    // MARK: Nodes

    /// Returns when the first node has it as a member, unless the service is manual.
    package func asNode(
        _ options: NodeOptions
    ) async throws -> (peer: CertifiedPeer, address: String, service: InstalledService) {
        let given = try options.address.map(HostAddress.init)
        let client = try await JoinClient(node, token)
        let host = try NodeInstallation(options.forCaller, host: given ?? Self.ownAddress(seenAs: client.ownAddress))
        let wanted = options.name ?? HostNetwork.hostName
        let isVoter = token.role == .voter
        let planned = try await host.check(host.configText(name: wanted, isVoter: isVoter, [:]))
        try await requireReachable(host, planned, client)
        try ClientConfig.prepare(host.directory)
        let enrolled = try await client.enroll(name: wanted, isNameFixed: options.name != nil, address: host.address)
        try write(enrolled, client.authority, to: host)
        let name = enrolled.issued.peer.name
        var service = host.service
        guard service.kind != .manual else { return (enrolled.issued.peer, host.address, service) }
        do {
            try await service.start()
            try await NodeStartup(service, host).wait(for: "the mesh") { [node, address = host.address] client in
                let rows = try await client.links.node(at: node).desk.members().rows
                guard !rows.contains(where: { $0.name == name && $0.state == .alive }) else { return }
                throw UsageError("\(node) does not list \(name) as alive; can it connect to \(address)?")
            }
        } catch {
            throw UsageError(
                "\(error)\nThis host has joined as \(name) and needs no other token. Correct the cause, then run "
                    + (service.kind == .systemd
                        ? "`\(SystemdUnit.control) restart weft-node`" : "`weft node --config \(host.config)`"))
        }
        return (enrolled.issued.peer, host.address, service)
    }

    private func requireReachable(_ host: NodeInstallation, _ planned: NodeSettings, _ client: JoinClient) async throws
    {
        let closed = try await client.closedPorts(of: planned, at: host.host)
        guard !closed.isEmpty else { return }
        let ports = closed.map { "TCP port \($0) to " + ($0 == host.port ? "all nodes and clients" : "the voters") }
        let problem =
            "the first node cannot connect to this host at \(closed.map(host.host.endpoint).joined(separator: " and ")). "
            + "Open \(ports.joined(separator: " and "))"
        // The node may be meant to run elsewhere, as in a container whose ports are not published yet.
        guard host.service.kind != .manual else {
            return Failure.note("Warning: \(problem) before you start the node.")
        }
        throw UsageError(
            "cannot join \(node): \(problem), or pass the address at which they reach it with --address. Then run this "
                + "command again: the token was not used")
    }

    /// The text is from a connection that was not verified: it only chooses among this host's own addresses.
    static func ownAddress(seenAs text: String, option: String = "--address") throws -> HostAddress {
        guard let address = try? HostAddress(caller: text), HostNetwork.isOwn(address) else {
            throw UsageError("this host is behind NAT: pass the address at which other nodes reach it with \(option)")
        }
        return address
    }

    static func writeLedgerFiles(_ enrolled: JoinClient.Enrolled, to directory: FilePath) throws {
        guard let ledger = enrolled.response.ledger, let key = enrolled.ledgerKeyPEM else { return }
        let files = [
            (LedgerFile.keyName, key), (LedgerFile.name, ledger.certificate),
            (LedgerAuthority.certificateFileName, ledger.authority),
        ]
        for (name, text) in files {
            try CertificateFiles.write(
                text, to: directory.appending(name), isSecret: name == LedgerFile.keyName, replaces: true)
        }
    }

    private func write(_ enrolled: JoinClient.Enrolled, _ authority: AuthorityCertificate, to host: NodeInstallation)
        throws
    {
        let response = enrolled.response
        try CertificateFiles.write(
            DenyList.heading, to: host.directory.appending(DenyList.fileName), isSecret: false, replaces: true)
        try Self.writeLedgerFiles(enrolled, to: host.directory)
        var values = response.config.filter { SharedConfig.keys.contains($0.key) }
        values["peers.join"] = SharedConfig.list(response.nodes)
        try host.write(
            host.configText(name: enrolled.issued.peer.name, isVoter: token.role == .voter, values),
            ClientConfig(issued: enrolled.issued, key: enrolled.key, authority: authority), nodes: response.nodes)
    }
}
