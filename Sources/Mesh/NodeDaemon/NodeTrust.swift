// Loads a node's identity and decides whom it trusts.
import BlobExchange
import CommandSupport
import Dashboard
import Enrollment
import Logging
import MeshAccess
import MeshPolicy
import PKI
import PeerConnections
import RPC
import RemoteExecution
import Settings
import Synchronization
import SystemPackage
import TLS

/// `NodeTrust` holds the node's certificates, the mesh's revocations and policy, and the key that signs results. A
/// reload applies to new connections and new results.
struct NodeTrust {
    let files: MeshFiles
    let certificates: CertificateRenewal
    let denied: DeniedPeers
    let policy: PolicyKeeper
    /// Who gave wrong bytes, or hardly any.
    let distrust: PeerPenalties
    let verdicts: StepVerdicts
    let server: CurrentTLSContext
    let client: CurrentTLSContext
    /// The certificate that the node starts with, and its key.
    let leaf: [UInt8]
    let key: NodeKey
    private let authority: AuthorityCertificate
    private static let expiryInterval = Duration.seconds(10)

    /// Calls `disconnect` at each revocation, and every few seconds for the logins that have expired.
    func enforce(_ disconnect: @escaping @Sendable () -> Void) async {
        // `denied` must not keep `disconnect`, and with it the whole node, once the node has stopped.
        let current = Mutex(Optional(disconnect))
        defer { current.withLock { $0 = nil } }
        denied.hear { current.withLock { $0 }?() }
        repeat { disconnect() } while (try? await Task.sleep(for: Self.expiryInterval)) != nil
    }

    init(_ settings: NodeSettings, _ tls: TLSFiles, _ logger: Logger) throws {
        let files = MeshFiles(tls)
        authority = try AuthorityCertificate(file: FilePath(tls.authority))
        let denied = DeniedPeers(
            authority, memory: FilePath(settings.store).appending(DeniedPeers.memoryName), logger: logger)
        try files.readDenied(into: denied)
        var certificates = try CertificateRenewal(tls, denied, logger)
        if let path = tls.enrollment { EnrollmentDirectory(FilePath(path)).follow(&certificates, logger) }
        self.certificates = certificates
        policy = PolicyKeeper(settings, authority, logger)
        try certificates.settle()
        let read = try files.read(ofNode: settings.name)
        server = try CurrentTLSContext(read.settings(.server))
        client = try CurrentTLSContext(read.settings(.client))
        leaf = read.leaf
        key = read.key
        verdicts = try StepVerdicts(
            files, signer: try files.signer(read), denials: { denied.current }, logger)
        distrust = PeerPenalties(logger: logger)
        self.files = files
        self.denied = denied
        try policy.follow { [server] settings in
            do { try server.replace(by: Self.serverSettings(files.read(), settings)) } catch { return [error] }
            return []
        }
    }

    private static func serverSettings(_ read: MeshFiles.Read, _ settings: NodeSettings) -> TLSSettings {
        read.settings(.server).acceptingTokens(settings.tls?.enrollment != nil || settings.login != nil)
    }

    /// The client that signed a dashboard token.
    func viewer(_ token: String) async throws -> PeerIdentity {
        try await ViewerToken.verify(token, authority: authority, now: Clock.seconds, revocation: denied.refusal)
    }

    /// Files that changed are used for new connections and new results. Gives the certificate.
    func reload() throws -> MeshFiles.Read {
        try files.readDenied(into: denied)
        let read = try files.read()
        try policy.whileUnchanged { try server.replace(by: Self.serverSettings(read, $0)) }
        try client.replace(by: read.settings(.client))
        verdicts.replace(by: try files.signer(read))
        return read
    }
}
