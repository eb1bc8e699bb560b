// The node on which a mesh begins: `weft mesh init` creates its CA and ledger, and it issues all join tokens.
import CommandSupport
package import Enrollment
import FoundationEssentials
import LedgerRPC
import Ledgers
import MeshAccess
package import MeshAdmin
import MeshPolicy
import PKI
import Settings
import SystemPackage
import VoterSupervisor

package struct FirstNode {
    private let settings: NodeSettings
    package let enrollment: EnrollmentDirectory
    /// Where hosts join.
    package let address: String

    package var name: String { settings.name }

    /// - Parameter directory: that of `weft mesh init`; nil: the default.
    package init(directory: String?) throws {
        let own = NodeInstallation.defaultDirectory.appending(NodeInstallation.configName)
        let named = (directory ?? SettingsFile.nodeDirectory()).map { FilePath($0) }
        let config =
            named == nil && CertificateFiles.exists(own)
            ? own : (named ?? NodeInstallation.usualDirectory).appending(NodeInstallation.configName)
        let advice = "run this on the host where `weft mesh init` ran, as the same user and with the same --dir"
        guard CertificateFiles.exists(config) else { throw UsageError("cannot read \(config): \(advice)") }
        settings = try NodePolicy(stored: SettingsFile.node(config.string)).settings
        guard let path = settings.tls?.enrollment, let peers = settings.peers else {
            throw UsageError("the node of \(config) does not issue join tokens: \(advice)")
        }
        enrollment = EnrollmentDirectory(FilePath(path))
        address = peers.advertise.description
    }

    /// The CA's directory: `directory` itself if that is an offline CA's, or else the one of the first node there.
    package static func authority(in directory: String?) throws -> AuthorityDirectory {
        if let directory, CertificateFiles.exists(FilePath(directory).appending(MeshAuthority.keyFileName)) {
            return AuthorityDirectory(FilePath(directory))
        }
        do { return try FirstNode(directory: directory).enrollment.files } catch let error as UsageError {
            throw UsageError("\(error). For an offline CA, pass its directory with --dir")
        }
    }

    /// - Parameter asked: without any, the classes and rights that `name` has now, or the default class for a new name.
    package func grant(_ role: JoinRole, classes asked: [String], isServer: Bool, name: String?, days: Int?) throws
        -> JoinGrant
    {
        for buildClass in asked { try Self.require(buildClass, in: settings) }
        var classes = asked.isEmpty ? [PeerOperand.usualClass] : asked
        var isServer = isServer
        if asked.isEmpty, let name {
            try MeshName.check(name)
            let old = try enrollment.files.predecessor(role.certified, name)
            classes = old?.classes ?? classes
            isServer = isServer || old?.subject.isServer == true
        }
        guard let first = classes.first else {
            throw UsageError("`\(name ?? "")` has no class, and a token always gives one: choose it with --class")
        }
        var grant = JoinGrant(role: role, buildClass: first, name: name, certificateDays: days)
        if classes.count > 1 { grant.otherClasses = Array(classes.dropFirst()) }
        if isServer { grant.isServer = true }
        return grant
    }

    package func createToken(
        _ grant: JoinGrant, uses: Int, lifetime: Duration
    ) throws -> (token: JoinToken, record: TokenRecord) {
        try Self.require(grant.buildClass, in: settings)
        if let name = grant.name { try MeshName.check(name) }
        return try enrollment.createToken(grant, uses: uses, lifetime: lifetime)
    }

    private static func require(_ buildClass: String, in settings: NodeSettings) throws {
        guard settings.buildClass(buildClass) == nil else { return }
        throw UsageError(
            "--class=\(buildClass): `classes` in the node's config or the mesh's policy has only "
                + settings.classes.map(\.name).joined(separator: ", "))
    }

    /// Returns when the node runs and the ledger is open. A failure removes what was written, so that it can be retried.
    package static func create(
        _ options: NodeOptions, meshName: String, buildClass: String
    ) async throws -> (node: FirstNode, service: InstalledService) {
        let name = options.name ?? HostNetwork.hostName
        let node = try NodeInstallation(
            options.forCaller, host: options.address.map(HostAddress.init) ?? HostNetwork.defaultAddress())
        let text = try node.configText(name: name, isVoter: true, configValues(administrators: [name]))
        let settings = try await node.check(text)
        if settings.policyMode != .required { try require(buildClass, in: settings) }
        guard settings.administrators.contains(.node(name)) else {
            throw UsageError("`administrators` in --extra-config must include 'node:\(name)', which adds the voters")
        }
        let subject = try CertificateSubject(name: name, role: .node, classes: [buildClass], addresses: [node.host])
        let authority = try MeshAuthority.create(name: meshName, now: Clock.seconds)
        try ClientConfig.prepare(node.directory)
        var service = node.service
        do {
            try write(node, text, subject, authority, meshName)
            if case .voters(_, let voter?) = settings.ledger { try voter.beginLedger() }
            try await service.start()
            let epoch = EpochKey.draw()
            try await NodeStartup(service, node).wait(for: "the ledger") {
                try await initialiseLedger($0, epoch: epoch)
            }
        } catch {
            await service.abort()
            remove(node, settings)
            throw error
        }
        return (try FirstNode(directory: node.directory.string), service)
    }

    /// YAML by key path.
    static func configValues(administrators nodes: [String]) -> [String: String] {
        let own = NodeInstallation.authorityName
        return [
            "tls.authorityKey": "\(own)/\(MeshAuthority.keyFileName)", "tls.enrollment": own,
            "tls.denied": "\(own)/\(DenyList.fileName)",
            "administrators": SharedConfig.list(nodes.map { "node:" + $0 } + ["client:admin"]),
        ]
    }

    static func initialiseLedger(_ client: MeshClient, epoch: String) async throws {
        let voters = LedgerVoters(client.links, join: client.join)
        _ = try await voters.find()
        _ = try await voters.initialise(epoch)
        _ = try await voters.repos()
    }

    private static func write(
        _ node: NodeInstallation, _ text: String, _ subject: CertificateSubject, _ authority: MeshAuthority,
        _ meshName: String
    ) throws {
        let now = Clock.seconds
        let key = NodeKey()
        let enrollment = EnrollmentDirectory(node.directory.appending(NodeInstallation.authorityName))
        try authority.write(to: enrollment.files.path, replaces: false)
        try CertificateFiles.write(DenyList.heading, to: enrollment.files.denied, isSecret: false, replaces: false)
        _ = try enrollment.files.makeLedgerAuthority(meshName).issue(to: subject, in: node.directory, now: now)
        let issued = try authority.issue(subject, to: key.publicKey, seconds: subject.role.lifetime, now: now)
        try enrollment.record(issued)
        try node.write(text, ClientConfig(issued: issued, key: key, authority: authority.certificate), nodes: [])
    }

    /// `check` has seen that no mesh was there before.
    private static func remove(_ node: NodeInstallation, _ settings: NodeSettings) {
        let names = [
            NodeInstallation.configName, NodeInstallation.authorityName, ClientConfig.fileName,
            AuthorityCertificate.fileName, LedgerAuthority.certificateFileName, LedgerFile.name, LedgerFile.keyName,
            "\(settings.name).pem", "\(settings.name).key",
        ]
        for path in names.map(node.directory.appending) + [FilePath(settings.store).appending("ledger")] {
            try? FileManager.default.removeItem(atPath: path.string)
        }
    }
}
