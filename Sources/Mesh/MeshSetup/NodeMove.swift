// Gives a node its host's new IP address: a certificate for it, and the address in its configs.
import CommandSupport
import Enrollment
import Linux
import MeshAccess
import NodeState
import PKI
import Settings
import SystemPackage

struct NodeMove: Sendable {
    /// That of the config.
    let host: HostAddress
    private let listen: Endpoint
    private let files: PeerFiles
    private let client: MoveClient
    private let config: FilePath

    /// Nil for a node that keeps its address: a voter, a node with the CA key, and one whose address was chosen.
    init?(_ settings: NodeSettings, config: String) {
        guard let peers = settings.peers, let tls = settings.tls, tls.authorityKey == nil,
            AddressChange.ledgerFiles(settings) == nil, !peers.setsAdvertise,
            let host = try? HostAddress(peers.listen.host), case .ip = host, !host.isLoopback,
            let first = peers.join.first,
            let authority = try? AuthorityCertificate(file: FilePath(tls.authority))
        else { return nil }
        self.host = host
        listen = peers.listen
        self.config = NodeInstallation.absolute(config)
        files = PeerFiles(certificate: FilePath(tls.certificate), key: FilePath(tls.key))
        client = MoveClient(PeerAddress(host: first.host, port: first.port), authority)
    }

    var isGone: Bool { AddressChange.isGone(listen) }

    /// The certificate is for another address after a crash in the middle of `run`.
    var isDue: Bool { isGone || (try? files.read())?.subject.addresses.contains(host) == false }

    /// The address to change to. Throws `TransientError` while the host has none that the mesh can reach.
    func target() async throws -> HostAddress {
        let seen = try await client.ownAddress()
        guard HostNetwork.isOwn(seen) else {
            throw TransientError("this host reaches the mesh through NAT, as \(seen)")
        }
        guard seen == host || isGone else {
            throw UsageError("the first node sees this host as \(seen), and not as \(host)")
        }
        return seen
    }

    func run() async throws -> HostAddress {
        let address = try await target()
        let text = Self.replacing(host, by: address, in: try CertificateFiles.read(config))
        guard try SettingsFile.node(planned: text, at: config.string).peers?.advertise.host == address.description
        else {
            throw UsageError("\(config) does not have its address as \(host.endpoint(port: 0).dropLast())PORT")
        }
        try await client.certify(address, in: files)
        guard address != host else { return address }
        let clientConfig = config.removingLastComponent().appending(ClientConfig.fileName)
        if let old = try CertificateFiles.readIfPresent(clientConfig) {
            try Self.write(Self.replacing(host, by: address, in: old), to: clientConfig)
        }
        // Last, since it ends the move.
        try Self.write(text, to: config)
        return address
    }

    /// Only where a port follows, and not within a longer address.
    static func replacing(_ old: HostAddress, by new: HostAddress, in text: String) -> String {
        let pattern = old.endpoint(port: 0).dropLast()
        var result = text
        for range in text.ranges(of: pattern).reversed() {
            if let before = text[..<range.lowerBound].last, before.isNumber || before.isLetter || before == "." {
                continue
            }
            result.replaceSubrange(range, with: new.endpoint(port: 0).dropLast())
        }
        return result
    }

    /// A config that others may not read stays so.
    private static func write(_ text: String, to path: FilePath) throws {
        let isOpen = try Kernel.status(of: Handle.open(path: path.string)).permissions & 0o004 != 0
        try CertificateFiles.write(text, to: path, isSecret: !isOpen, replaces: true)
    }
}
