// Tells a mesh whom it denies: from the authority's folder to every node that answers, and they tell the others.
import CommandSupport
import Logging
import MeshAccess
import NodeState
package import PKI
import PeerConnections
import Settings
import SystemPackage
import TLS

package struct DenialRound {
    /// Nodes by name.
    package struct Outcome {
        package var told: [String] = []
        package var silent: [String] = []
    }

    /// Calls that go on at once.
    private static let callsMax = 64
    /// For a client's certificate that nobody keeps.
    private static let certificateSeconds: Int64 = 300
    private static let name = "weft-ca"

    package let files: AuthorityFolder
    package let authority: MeshAuthority

    package init(files: AuthorityFolder, authority: MeshAuthority) {
        self.files = files
        self.authority = authority
    }

    /// Nodes that are denied are not told.
    package func tell(_ list: SignedDenyList) async throws -> Outcome {
        let context = try TLSContext(
            .peers(.client, identity: identity(), authorities: Array(authority.certificate.pem.utf8)))
        let nodes = files.entries().filter { entry in
            entry.role == .node && (try? entry.files.read()).map { list.list.isDenied($0) == nil } ?? false
        }
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        var outcome = Outcome()
        for start in stride(from: 0, to: nodes.count, by: Self.callsMax) {
            await withTaskGroup(of: (String, Bool).self) { group in
                for node in nodes[start..<min(start + Self.callsMax, nodes.count)] {
                    group.addTask { [logger] in
                        for address in Self.addresses(of: node) {
                            if await DenialNews.hand(list, to: address, context, logger) { return (node.name, true) }
                        }
                        return (node.name, false)
                    }
                }
                for await (name, isTold) in group {
                    if isTold { outcome.told.append(name) } else { outcome.silent.append(name) }
                }
            }
        }
        return Outcome(told: outcome.told.sorted(), silent: outcome.silent.sorted())
    }

    private func identity() throws -> TLSSettings.Identity {
        let key = NodeKey()
        let issued = try authority.issue(
            CertificateSubject(name: Self.name, role: .client), to: key.publicKey, seconds: Self.certificateSeconds,
            now: Clock.seconds)
        return TLSSettings.Identity(certificates: Array(issued.pem.utf8), key: Array(try key.pem().utf8))
    }

    /// As its config says, where that is beside its certificate; otherwise as the certificate does, at the usual port.
    private static func addresses(of node: AuthorityFolder.Entry) -> [PeerAddress] {
        if let peers = (try? SettingsFile.node(node.folder.appending("node.yaml").string))?.peers {
            return [PeerAddress(host: peers.advertise.host, port: peers.advertise.port)]
        }
        let peer = try? node.files.read()
        return ((peer?.ipAddresses ?? []) + (peer?.dnsNames ?? [])).map { PeerAddress(host: $0, port: MeshPorts.peers) }
    }
}
