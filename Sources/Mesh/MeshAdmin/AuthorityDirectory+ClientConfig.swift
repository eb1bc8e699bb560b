// The `mesh.yaml` of a client that is added to an existing mesh.
import MeshAccess
package import PKI
import Settings
import SystemPackage

extension AuthorityDirectory {
    package enum ClientConfig {
        case written
        /// It may have been edited, and is left as it is.
        case exists
        case noNodes
    }

    /// Writes a config that joins all nodes of this directory.
    package func addConfig(ofClient subject: CertificateSubject) throws -> ClientConfig {
        let path = entry(.client, subject.name).folder.appending("mesh.yaml")
        guard !CertificateFiles.exists(path) else { return .exists }
        let join = entries().filter { $0.role == .node }.compactMap(Self.peerAddress)
        guard !join.isEmpty else { return .noNodes }
        let text = MeshPlan.clientConfig(of: subject, join: join, heading: MeshPlan.clientHeading)
        try CertificateFiles.write(text, to: path, isSecret: false, replaces: false)
        return .written
    }

    /// From the node's config; where that is absent or names files of another host, from its certificate.
    private static func peerAddress(of node: Entry) -> String? {
        if let peers = try? SettingsFile.node(node.folder.appending("node.yaml").string).peers {
            return peers.advertise.description
        }
        guard let subject = try? node.files.read().subject else { return nil }
        return (subject.addresses.first ?? (try? HostAddress(node.name)))?.endpoint(port: MeshPorts.peers)
    }
}
