// Opens one connection, and checks that a node of the mesh, and the right one, is at its other end.
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PKI
import RPC
import TLS
import Transport

struct NodeConnection: Sendable {
    let connection: PeerConnection
    let peer: PeerIdentity
    /// Its host is in the node's certificate.
    let address: PeerAddress
    /// These are known only of a connection to an entry address.
    var members: [PeerAddress] = []

    func isCertified(for address: PeerAddress) -> Bool {
        guard let peer = try? CertifiedPeer(der: connection.certificate ?? []),
            let host = try? HostAddress(address.host.lowercased())
        else { return false }
        return peer.subject.addresses.contains(host)
    }
}

struct NodeConnector: Sendable {
    let context: CurrentTLSContext
    let denied: DeniedPeers
    let incompatible: IncompatibleHosts
    let limits: LinkLimits
    let logger: Logger

    func connect(to address: PeerAddress, connected: () -> Void = {}) async throws -> NodeConnection {
        try identify(await open(address, expecting: address.tlsName, connected), at: address)
    }

    /// Any node may answer at an address of a client's config. The result has the address that the node advertises.
    func enter(at entry: PeerAddress, connected: () -> Void = {}) async throws -> NodeConnection {
        let found = try identify(await open(entry, expecting: .unnamed, connected), at: entry)
        let (head, body) = try await found.connection.request(
            .peer(.get, PeerPath.relay), deadline: PeerTimeouts.connectTimeMax, noting: incompatible)
        let text = await PeerLinks.text(of: body, head)
        try Task.checkCancellation()
        if head.status == .ok, let own = PeerAddress(text), found.isCertified(for: own) {
            let members = (head.headerFields[.weftMembers] ?? "").split(separator: " ").compactMap {
                PeerAddress(String($0))
            }
            return NodeConnection(
                connection: found.connection, peer: found.peer, address: own, members: members)
        }
        if head.status == .forbidden {
            throw TransientNodeError("\(entry) refused: \(text)", rejection: .rejected(text))
        }
        guard found.isCertified(for: entry) else {
            throw TransientNodeError("no connection to \(entry): \(TLSFailure.wrongName)")
        }
        return found
    }

    func connect(to address: PeerAddress, through relay: NodeConnection) async throws -> NodeConnection {
        var request = HTTPRequest.peer(.post, PeerPath.relay)
        request.headerFields[.weftRelayTarget] = address.description
        let tls = PeerTLS(context: context.current, name: address.tlsName)
        let connection = try await PeerConnection.tunnel(
            tls: tls, deadline: PeerTimeouts.connectTimeMax, limits: limits
        ) {
            let (head, body) = try await relay.connection.request(request, body: $0)
            guard head.status != .ok else { return body }
            throw RelayRefusal(
                description: "\(relay.peer.name) cannot relay: \(await PeerLinks.text(of: body, head))",
                status: head.status)
        }
        return try identify(connection, at: address)
    }

    func isUsable(_ node: NodeConnection) -> Bool {
        node.connection.isUsable && node.connection.certificate.flatMap { denied.refusal(of: $0) } == nil
    }

    private func open(
        _ address: PeerAddress, expecting name: TLSPeerName, _ connected: () -> Void
    ) async throws -> PeerConnection {
        try await PeerConnection.connect(
            to: address.host, port: address.port, tls: PeerTLS(context: context.current, name: name),
            deadline: PeerTimeouts.connectTimeMax, limits: limits, logger: logger, connected: connected)
    }

    private func identify(_ connection: PeerConnection, at address: PeerAddress) throws -> NodeConnection {
        do {
            guard let certificate = connection.certificate else {
                throw TransientNodeError("\(address) presented no certificate")
            }
            let peer = try PeerIdentity(certificate: certificate)
            guard peer.role == .node else {
                throw TransientNodeError("\(address) is \(peer.name), which is not a node")
            }
            if let reason = denied.refusal(of: certificate) {
                throw TransientNodeError("not connecting to \(address): \(reason)")
            }
            return NodeConnection(connection: connection, peer: peer, address: address)
        } catch {
            connection.close()
            throw error
        }
    }
}

struct RelayRefusal: Error, CustomStringConvertible {
    let description: String
    let status: HTTPResponse.Status

    var isAbsent: Bool { status == .gone }
    /// The relay has the target as a running member.
    var isOfMember: Bool { status != .gone && status != .notFound }
}

extension TransientNodeError {
    init(connecting address: PeerAddress, _ error: any Error) {
        switch error {
        case let trouble as TransientNodeError: self = trouble
        case TransportFailure.absent: self.init("cannot connect to \(address): connection refused", isAbsent: true)
        default:
            self.init("no connection to \(address): \(error)", isAbsent: (error as? RelayRefusal)?.isAbsent == true)
        }
    }
}
