// Who may call over tcp://: clients of the server's mesh that have one of its classes.
import BuildDriver
import CommandSupport
import GRPC
import HTTPMessages
import MeshAccess
import MeshProtocol
import PKI
import PeerConnections
import RPC
import Settings
import SystemPackage
import TLS

struct CallerGate: Sendable {
    private let options: ServerOptions.Network
    private let mesh: MeshWatch

    init(_ options: ServerOptions.Network, mesh: MeshWatch) {
        self.options = options
        self.mesh = mesh
    }

    var actsForOthers: Bool { PeerIdentity(mesh.client.own).actsForOthers }

    /// From the files as they are now.
    func tlsSettings() throws -> TLSSettings {
        func read(_ path: String) throws -> [UInt8] { Array(try CertificateFiles.read(FilePath(path)).utf8) }
        let identity = TLSSettings.Identity(certificates: try read(options.certificate), key: try read(options.key))
        return TLSSettings(
            side: .server, protocols: ["h2"], identity: identity, authorities: try read(mesh.client.settings.authority))
    }

    /// A connection may outlast its certificate, so each call is checked.
    @Sendable func admit(_ caller: Caller) throws -> CallerRights {
        guard let certificate = caller.certificate, let peer = try? CertifiedPeer(der: certificate) else {
            throw GRPCStatus(
                .unauthenticated, "the caller has no certificate of the mesh: get one with `weft mesh join`")
        }
        if let status = revocation(of: certificate) { throw status }
        guard peer.validity(at: Clock.seconds) == .valid else {
            throw GRPCStatus(.unauthenticated, "the certificate of \(peer.name) has expired: renew it")
        }
        // A client that has got a job's name from the CA is still another caller.
        let kind = peer.subject.job == nil ? peer.role.rawValue : "job"
        return CallerRights(
            name: "\(kind)/\(peer.name)", isConfined: true, fetches: .hosts(options.fetchHosts),
            peer: PeerIdentity(peer).asClient.name, job: peer.subject.job,
            tenant: try tenant(of: peer))
    }

    /// A caller with several of the server's classes builds with that of the server's config, if it has it.
    private func tenant(of peer: CertifiedPeer) throws -> Tenant {
        let client = mesh.client
        guard let buildClass = ([client.settings.buildClass] + client.own.classes).first(where: peer.classes.contains)
        else {
            let classes = client.own.classes.map { "`\($0)`" }.joined(separator: " or ")
            throw GRPCStatus(
                .permissionDenied,
                "this server builds with the class \(classes), which the certificate of \(peer.name) lacks: give the server "
                    + "an identity that has your class too")
        }
        // Nodes would run the caller's steps in the server's scope.
        if let own = client.own.subject.scope, own.id != peer.subject.scope?.id {
            throw GRPCStatus(
                .permissionDenied,
                "this server has logged in as a job, and serves only that job's scope: give it an identity instead")
        }
        return Tenant(peer, through: client.own, in: buildClass)
    }

    func revocation(of certificate: [UInt8]) -> GRPCStatus? {
        mesh.client.denied.refusal(of: certificate).map { GRPCStatus(.permissionDenied, $0) }
    }
}
