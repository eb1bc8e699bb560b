// The nodes and clients of a mesh to be made, and the config file of each.
import CommandSupport
import MeshAccess
package import PKI
import Settings

package enum MeshPorts {
    package static let peers = 5090
    static let registry = 5080
    static let metrics = 5070
}

package struct MeshPlan {
    package let nodes: [PeerOperand]
    package let clients: [PeerOperand]
    package let port: Int
    /// Who keeps the ledger.
    package let voters: [PeerOperand]
    /// The node that has the authority's key and renews certificates; nil: people do.
    package let renewer: String?
    /// Of builds on nodes' hosts.
    package let nodeClasses: [String]

    private static let voterCounts = [0, 1, 3, 5, 7]
    private static let usualVoters = 3

    /// - Parameter voters: how many; nil: three, where there are three nodes.
    package init(
        nodes: [String], clients: [String], port: Int, voters: Int?, renewer: String?, nodeClasses: [String]
    ) throws {
        self.nodes = try nodes.map { try PeerOperand($0) }
        self.clients = try clients.map { try PeerOperand($0) }
        self.port = port
        self.renewer = renewer
        self.nodeClasses = nodeClasses
        let count = voters ?? (nodes.count >= Self.usualVoters ? Self.usualVoters : 0)
        guard Self.voterCounts.contains(count), count <= nodes.count else {
            throw UsageError(
                "--voters=\(count): must be 0, 1, 3, 5 or 7, and at most the number of nodes (\(nodes.count)).")
        }
        self.voters = Array(self.nodes.prefix(count))
        // Every mistake is found here, before anything is written.
        for node in self.nodes { _ = try node.node() }
        for client in self.clients { _ = try client.client() }
        var names: Set<String> = []
        for name in (self.nodes + self.clients).map(\.name) {
            guard names.insert(name).inserted else {
                throw UsageError("duplicate name `\(name)`: every node and client needs a unique name.")
            }
        }
        var homes: Set<HostAddress> = []
        for node in self.nodes {
            let home = try node.home
            guard homes.insert(home).inserted else { throw UsageError("two nodes have the same address \(home).") }
        }
        if let renewer, !self.nodes.contains(where: { $0.name == renewer }) {
            throw UsageError("--renewer=\(renewer): no --node has that name.")
        }
    }

    /// On one host, each at a loopback address of its own.
    package var isOneHost: Bool { !nodes.isEmpty && nodes.allSatisfy { (try? $0.home.isLoopback) == true } }

    /// Builds on nodes' hosts use the mesh.
    package var nodesBuild: Bool { !nodeClasses.isEmpty }

    /// Who may drain the nodes and make the ledger.
    package var administrator: PeerOperand? { clients.first }
    /// Who builds; the administrator where there is nobody else.
    package var builder: PeerOperand? { clients.dropFirst().first ?? administrator }
    /// Clients whose certificates the renewer renews. Not the administrator's: it would be good for ever to who stole its key.
    package var renewedClients: ArraySlice<PeerOperand> { renewer == nil ? [] : clients.dropFirst() }

    /// Seconds; nil: as usual. One that is renewed when it is used must last until it is used again.
    package func lifetime(of client: PeerOperand) -> Int64? {
        renewedClients.contains { $0.name == client.name } ? PeerRole.node.lifetime : nil
    }

    package func config(of node: PeerOperand) throws -> String { Self.config(of: node, try values(of: node)) }

    /// - Parameter values: YAML by key path.
    package static func config(of node: PeerOperand, _ values: [String: String]) -> String {
        ConfigText(.node, values: values).text(
            heading: "Config of weft node \(node.name), for `weft node --config FILE`. Paths are relative to this file."
        )
    }

    package func values(of node: PeerOperand) throws -> [String: String] {
        let home = try node.home
        let isLocal = home.isLoopback
        var values = [
            "name": node.name, "tls.certificate": "\(node.name).pem", "tls.key": "\(node.name).key",
            "tls.authority": AuthorityCertificate.fileName, "tls.denied": DenyList.fileName,
            "peers.join": try list(nodes.filter { $0.name != node.name }),
            "store": isLocal ? "/var/lib/weft-mesh/\(node.name)" : "/var/lib/weft",
            "registry.listen": isLocal ? home.endpoint(port: MeshPorts.registry) : "127.0.0.1:\(MeshPorts.registry)",
            "metrics.listen": isLocal ? home.endpoint(port: MeshPorts.metrics) : "127.0.0.1:\(MeshPorts.metrics)",
        ]
        values["peers.listen"] = Self.quoted(home.isIP ? home.endpoint(port: port) : "0.0.0.0:\(port)")
        values["registry.listen"] = values["registry.listen"].map(Self.quoted)
        values["metrics.listen"] = values["metrics.listen"].map(Self.quoted)
        if !voters.isEmpty {
            values["ledger.voters"] = "[" + voters.map(\.name).joined(separator: ", ") + "]"
            if voters.contains(where: { $0.name == node.name }) {
                values["ledger.certificate"] = LedgerFile.name
                values["ledger.key"] = LedgerFile.keyName
                values["ledger.authority"] = LedgerAuthority.certificateFileName
            }
        }
        if node.name == renewer {
            values["tls.authorityKey"] = MeshAuthority.keyFileName
            if !renewedClients.isEmpty {
                values["tls.renews"] = "[" + renewedClients.map { "'client:\($0.name)'" }.joined(separator: ", ") + "]"
            }
        }
        if let administrator { values["administrators"] = "['client:\(administrator.name)']" }
        if !home.isIP { values["peers.advertise"] = home.endpoint(port: port) }
        return values
    }

    package static let clientHeading =
        "Mesh client config for `weft build`: use it as ~/.weft/mesh.yaml, with --mesh FILE, or with $WEFT_MESH. Paths "
        + "are relative to this file."

    package func config(ofClient client: PeerOperand) throws -> String {
        try config(of: client.client(), joining: nodes, heading: Self.clientHeading)
    }

    /// They ask their own node first.
    package func config(ofBuildsOn node: PeerOperand) throws -> String {
        try config(
            of: node.node(classes: nodeClasses), joining: [node] + nodes.filter { $0.name != node.name },
            heading: "Mesh client config for `weft build` on the host of node \(node.name): use it as "
                + "\(SettingsFile.clientOfHost), or with --mesh FILE. Paths are relative to this file.")
    }

    private func config(
        of subject: CertificateSubject, joining nodes: [PeerOperand], heading: String
    ) throws -> String {
        Self.clientConfig(of: subject, join: try nodes.map { try $0.home.endpoint(port: port) }, heading: heading)
    }

    package static func clientConfig(of subject: CertificateSubject, join: [String], heading: String) -> String {
        let values = [
            "certificate": "\(subject.name).pem", "key": "\(subject.name).key",
            "authority": AuthorityCertificate.fileName, "join": list(endpoints: join),
            "class": subject.classes.first ?? PeerOperand.usualClass,
        ]
        return ConfigText(.client, values: values).text(heading: heading)
    }

    /// A flow list; in quotes where brackets of IPv6 would end it.
    private func list(_ nodes: [PeerOperand]) throws -> String {
        Self.list(endpoints: try nodes.map { try $0.home.endpoint(port: port) })
    }

    private static func list(endpoints: [String]) -> String {
        "[" + endpoints.map(quoted).joined(separator: ", ") + "]"
    }

    private static func quoted(_ text: String) -> String { text.hasPrefix("[") ? "'\(text)'" : text }
}

extension HostAddress {
    var isIP: Bool { if case .ip = self { true } else { false } }
}
