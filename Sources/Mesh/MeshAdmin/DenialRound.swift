// `weft ca deny`: merges the nodes' revocation lists with the CA's, signs the next one, and sends it to the nodes.
import CommandSupport
import Logging
import MeshAccess
import MeshProtocol
import NodeState
package import PKI
import PeerConnections
import RPC
import Settings
import SystemPackage
import TLS
import Tasks

package struct DenialRound: Sendable {
    package struct Outcome: Sendable {
        /// Entries of the new list.
        package let count: Int
        /// Nodes by name.
        package let told: [String]
        package let silent: [String]
        package let voters: VoterEviction.Outcome
    }

    /// Calls that go on at once.
    private static let callsMax = 64
    /// For a client's certificate that nobody keeps.
    private static let certificateSeconds: Int64 = 300
    private static let name = "weft-ca"

    private let files: AuthorityDirectory
    private let authority: MeshAuthority
    private let denied: DeniedPeers
    private let links: PeerLinks

    package init(files: AuthorityDirectory) throws {
        self.files = files
        authority = try files.authority()
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        denied = DeniedPeers(authority.certificate, memory: nil, logger: logger)
        let context = try CurrentTLSContext(
            .peers(.client, identity: Self.identity(authority), authorities: Array(authority.certificate.pem.utf8)))
        let system = MeshSystem(
            name: Self.name,
            clock: MeshClock(ContinuousClock(), timerMax: MeshClock.realTimerMax))
        links = PeerLinks(system: system, context: context, denied: denied, logger: logger)
    }

    /// Revoked nodes are not told.
    package func run(_ edit: Revocations.Edit?) async throws -> Outcome {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await links.run() }
            defer { group.cancelAll() }
            return try await apply(edit)
        }
    }

    private func apply(_ edit: Revocations.Edit?) async throws -> Outcome {
        // The CA's own list is not sent before it is merged: the directory may be a restored backup.
        let asked = nodes(notIn: try DenyList(file: files.denied))
        let reached = try await exchange(with: asked)
        let eviction = await VoterEviction(links, nodes: reached)
        let list = try CertificateFiles.withLock(files.path.appending("denied.lock")) { try sign(edit) }
        denied.take(list.text)
        let valid = nodes(notIn: list.list)
        let told = try await exchange(with: valid.filter { reached[$0] != nil || !asked.contains($0) })
        let voters = try await eviction.outcome { name in
            list.list.isDenied(name: name) || files.certificate(.node, name).flatMap(list.list.isDenied) != nil
        }
        return Outcome(
            count: list.list.count, told: told.keys.sorted(), silent: valid.filter { told[$0] == nil }, voters: voters)
    }

    private func sign(_ edit: Revocations.Edit?) throws -> SignedDenyList {
        let old = try CertificateFiles.readIfPresent(files.denied) ?? DenyList.heading
        guard let list = try denied.signed.next(after: old, edit, by: authority, now: Clock.seconds) else {
            let subject = if case .lift(let subject) = edit { subject } else { "" }
            throw UsageError("`\(subject)` is not revoked: it is not listed in \(files.denied).")
        }
        try CertificateFiles.write(list.text, to: files.denied, isSecret: false, replaces: true)
        try files.spreadDenied()
        return list
    }

    private func nodes(notIn list: DenyList) -> [String] {
        files.entries().filter { entry in
            entry.role == .node && (try? entry.files.read()).map { list.isDenied($0) == nil } ?? false
        }.map(\.name)
    }

    /// The nodes that answered.
    private func exchange(with nodes: [String]) async throws -> [String: PeerAddress] {
        let news = DenialNews(denied, links) { [] }
        let found = try await mapBounded(nodes, atOnce: Self.callsMax) { name -> [(String, PeerAddress)] in
            for address in addresses(of: name) where await news.compare(with: address) { return [(name, address)] }
            return []
        }
        return Dictionary(found.joined()) { first, _ in first }
    }

    private static func identity(_ authority: MeshAuthority) throws -> TLSSettings.Identity {
        let key = NodeKey()
        let issued = try authority.issue(
            CertificateSubject(name: name, role: .client), to: key.publicKey, seconds: certificateSeconds,
            now: Clock.seconds)
        return TLSSettings.Identity(certificates: Array(issued.pem.utf8), key: Array(try key.pem().utf8))
    }

    /// From the config beside the node's certificate while that covers it; otherwise from the certificate, at the port of
    /// the first node, whose directory contains the CA's.
    private func addresses(of name: String) -> [PeerAddress] {
        func advertised(in folder: FilePath) -> Endpoint? {
            (try? SettingsFile.node(folder.appending("node.yaml").string))?.peers?.advertise
        }
        let peer = files.certificate(.node, name)
        let hosts = (peer?.ipAddresses ?? []) + (peer?.dnsNames ?? [])
        let own = advertised(in: files.entry(.node, name).folder)
        if let own, hosts.contains(own.host) { return [PeerAddress(host: own.host, port: own.port)] }
        let port = (own ?? advertised(in: files.path.appending("..")))?.port ?? MeshPorts.peers
        let ports = own != nil || port == MeshPorts.peers ? [port] : [port, MeshPorts.peers]
        return hosts.flatMap { host in ports.map { PeerAddress(host: host, port: $0) } }
    }
}
