// The first node that a client's config names, and the certificate with which it is asked.
import Logging
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RPC
import Settings
import SystemPackage
import TLS

struct AskedNode {
    let address: PeerAddress
    let links: PeerLinks
    let identity: TLSSettings.Identity
    /// PEM.
    let authority: [UInt8]
    let logger: Logger

    /// - Parameter path: of the config, as `weft build --mesh` takes it.
    init(config path: String) throws {
        OpenSSLLibrary.staysUntilTheEnd()
        let source = SettingsSource(
            file: path, folder: FilePath(path).removingLastComponent().string, cores: 1, memory: 0,
            exists: { CertificateFiles.exists(FilePath($0)) })
        let settings = try ClientSettings.read(try CertificateFiles.read(FilePath(path)), from: source)
        let read = { (path: String) in Array(try CertificateFiles.read(FilePath(path)).utf8) }
        let identity = TLSSettings.Identity(
            certificates: try read(settings.certificate), key: try read(settings.key))
        let authority = try read(settings.authority)
        let logger = Logger(label: "load") { _ in SwiftLogNoOpLogHandler() }
        let system = MeshSystem(
            name: try CertificateFile(FilePath(settings.certificate)).leaf.name,
            clock: MeshClock(ContinuousClock()))
        let context = try CurrentTLSContext(
            TLSSettings.peers(.client, identity: identity, authorities: authority))
        let denied = DeniedPeers(
            try AuthorityCertificate(file: FilePath(settings.authority)), memory: nil, logger: logger)
        links = PeerLinks(system: system, context: context, denied: denied, logger: logger)
        address = PeerAddress(host: settings.join[0].host, port: settings.join[0].port)
        self.identity = identity
        self.authority = authority
        self.logger = logger
    }
}
