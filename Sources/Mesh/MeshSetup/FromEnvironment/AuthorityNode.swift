// Sets up a voter that has the CA keys, and so issues its own certificates. Every step can be repeated after a crash.
import CommandSupport
import Enrollment
import FoundationEssentials
import Logging
import MeshAccess
import MeshAdmin
import MeshPolicy
import PKI
import Settings
import SystemPackage
import VoterSupervisor

struct AuthorityNode: Sendable {
    /// Contents by file name.
    typealias Files = [String: String]

    static let fileNames = [
        AuthorityCertificate.fileName, MeshAuthority.keyFileName, LedgerAuthority.certificateFileName,
        LedgerAuthority.keyFileName,
    ]
    private static let meshName = "mesh"

    let subject: CertificateSubject
    let enrollment: EnrollmentDirectory
    private let node: NodeInstallation
    private let values: [String: String]
    private let peers: [String]
    private let settings: NodeSettings

    /// Checks the config and the host, and writes nothing.
    init(_ variables: NodeVariables, among voters: VoterSet?) throws {
        // In a container the host name changes, and etcd knows its member by the first one.
        let stored = try SetupState.read(in: variables.directory)?.name
        let name = voters?.own ?? stored ?? variables.name
        let node = try variables.installation(at: voters?.host ?? variables.address() ?? HostNetwork.defaultAddress())
        self.node = node
        subject = try CertificateSubject(
            name: name, role: .node, classes: [variables.buildClass()], addresses: [node.host])
        enrollment = EnrollmentDirectory(node.directory.appending(NodeInstallation.authorityName))
        peers = (voters?.hosts ?? []).filter { $0 != node.host }.map { $0.endpoint(port: node.port) }
        var values = FirstNode.configValues(administrators: voters?.administrators ?? [name])
        values["ledger.voters"] = SharedConfig.list([voters?.names[0] ?? name])
        if voters?.isFirst == false { values["tls.enrollment"] = nil }
        self.values = values.merging(variables.configValues(isVoter: true)) { $1 }
        settings = try node.parse(node.configText(name: name, isVoter: true, self.values))
        guard settings.administrators.contains(.node(name)) else {
            throw UsageError(
                "`administrators` in $WEFT_NODE_EXTRA_CONFIG must include 'node:\(name)', which adds voters")
        }
        try node.checkHost(settings)
    }

    func withClient(_ body: @escaping @Sendable (MeshClient) async throws -> Void) async throws {
        let config = node.directory.appending(ClientConfig.fileName)
        guard let client = try MeshClient.open(config.string, NodeStartup.quiet, warn: { _ in }) else { return }
        try await client.run { try await body(client) }
    }

    /// The newest policy that the node has received.
    func storedPolicy() throws -> SignedPolicy? {
        try CertificateFiles.readIfPresent(NodePolicy.file(of: settings)).flatMap {
            SignedPolicy(
                $0, by: try AuthorityCertificate(file: node.directory.appending(AuthorityCertificate.fileName)))
        }
    }

    /// Exists from the creation of the CA until the ledger has its epoch.
    private var newLedgerMark: FilePath { enrollment.files.path.appending(Self.markName) }
    private static let markName = "new-ledger"
    var isLedgerNew: Bool { CertificateFiles.exists(newLedgerMark) }
    func noteLedgerInitialised() { CertificateFiles.remove(newLedgerMark) }

    /// Nil where the directory has no CA.
    func files() throws -> Files? {
        guard CertificateFiles.exists(enrollment.files.path) else { return nil }
        return try Self.fileNames.reduce(into: Files()) {
            $0[$1] = try CertificateFiles.read(enrollment.files.path.appending($1))
        }
    }

    func createMesh() throws {
        guard case .voters(_, let voter?) = settings.ledger, !voter.hasData else {
            throw UsageError(
                "\(settings.store) has a ledger, but \(enrollment.files.path) is missing: restore it from a backup, or "
                    + "delete the store's `ledger` directory to start a new mesh")
        }
        try install { draft in
            try MeshAuthority.create(name: Self.meshName, now: Clock.seconds).write(to: draft, replaces: false)
            _ = try AuthorityDirectory(draft).makeLedgerAuthority(Self.meshName)
            try CertificateFiles.write("", to: draft.appending(Self.markName), isSecret: false, replaces: false)
            try voter.beginLedger()
        }
    }

    func adopt(_ files: Files) throws {
        // A `createMesh` that was interrupted has left the order to begin a ledger.
        if case .voters(_, let voter?) = settings.ledger { try voter.cancelNewLedger() }
        try install { draft in
            for (name, text) in files {
                try CertificateFiles.write(text, to: draft.appending(name), isSecret: true, replaces: false)
            }
            _ = try (MeshAuthority(folder: draft), LedgerAuthority(folder: draft))
        }
    }

    /// The CA directory appears whole or not at all.
    private func install(_ fill: (FilePath) throws -> Void) throws {
        let draft = FilePath(enrollment.files.path.string + ".draft")
        try? FileManager.default.removeItem(atPath: draft.string)
        try CertificateFiles.makeFolder(draft)
        try CertificateFiles.write(
            DenyList.heading, to: AuthorityDirectory(draft).denied, isSecret: false, replaces: false)
        try fill(draft)
        try FileManager.default.moveItem(atPath: draft.string, toPath: enrollment.files.path.string)
    }

    /// Certificates and configs, once the CA is there.
    func prepare() throws {
        try SetupState(authority: subject.name).write(to: node.directory)
        let authority = try enrollment.files.authority()
        let old = try? PeerFiles(folder: node.directory, name: subject.name).readPair().certificate
        let current = old.flatMap { authority.certificate.hasSigned($0.leafDER) ? $0.leaf : nil }
        if current?.subject != subject || current?.validity(at: Clock.seconds) != .valid {
            let key = NodeKey()
            let issued = try authority.issue(
                subject, to: key.publicKey, after: current, seconds: subject.role.lifetime, now: Clock.seconds)
            try enrollment.record(issued)
            try ClientConfig(issued: issued, key: key, authority: authority.certificate).writeCertificates(
                to: node.directory)
        }
        try issueLedgerCertificate()
        try node.regenerate(name: subject.name, isVoter: true, values, nodes: peers)
    }

    func issueLedgerCertificate() throws {
        _ = try enrollment.files.ledgerAuthority()?.issue(to: subject, in: node.directory, now: Clock.seconds)
    }
}
