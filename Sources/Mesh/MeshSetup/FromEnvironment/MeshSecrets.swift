// Keeps the chart's Secrets: the CA, the workers' token, and the identities of CI jobs and servers (Chart.md).
import CommandSupport
import Enrollment
import Kubernetes
import Logging
import MeshAccess
import MeshAdmin
import PKI
import Settings
import SystemPackage

struct MeshSecrets: Sendable {
    private static let clientLifetime = 90 * MeshAuthority.day

    private let api: PodSecrets
    private let prefix: String
    private let node: AuthorityNode
    private let voters: VoterSet
    /// By their keys in the Secret `PREFIX-ci`.
    private let clients: [(key: String, subject: CertificateSubject)]
    private let clientAddress: String
    private let logger: Logger

    init(_ variables: NodeVariables, _ node: AuthorityNode, _ voters: VoterSet, _ logger: Logger) throws {
        guard let prefix = variables["SECRETS"], (try? HostAddress(prefix)) != nil,
            let address = variables["CLIENT_ADDRESS"], Endpoint(address) != nil
        else {
            throw UsageError(
                "$WEFT_NODE_VOTERS needs $WEFT_NODE_SECRETS, the prefix of the Secrets' names, and "
                    + "$WEFT_NODE_CLIENT_ADDRESS, as HOST:PORT")
        }
        api = try PodSecrets(environment: variables.environment) { try CertificateFiles.readBytes(FilePath($0)) }
        let jobs = try CertificateSubject(name: "ci", role: .client, classes: [variables.buildClass("CLIENT_CLASS")])
        let servers = try variables.value("SERVER_CLASSES") { text in
            let classes = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            var subject = try CertificateSubject(name: "ci-server", role: .client, classes: classes)
            subject.isServer = true
            return subject
        }
        clients = [("identity", jobs)] + (servers.map { [("server", $0)] } ?? [])
        self.prefix = prefix
        self.node = node
        self.voters = voters
        clientAddress = address
        self.logger = logger
    }

    /// Returns when volume and Secret have the same CA.
    func syncAuthority() async throws {
        var secret = try await read("ca")
        let stored = AuthorityNode.fileNames.reduce(into: AuthorityNode.Files()) { $0[$1] = secret[$1] }
        let empty = Set(voters.names.filter { secret["empty." + $0] != nil })
        switch AuthorityRule(volume: try node.files(), secret: stored, empty: empty, voters: voters) {
        case .ready: break
        case .download: try node.adopt(stored)
        case .create:
            try node.createMesh()
            logger.notice("created the CA of a new mesh")
            fallthrough
        case .upload:
            for (name, text) in try node.files() ?? [:] { secret[name] = text }
            for name in voters.administrators { secret["empty." + name] = nil }
            try await update(secret)
        case .reportEmpty:
            secret["empty." + voters.own] = "true"
            try await update(secret)
            throw TransientError("the Secret \(secret.name) has no CA yet")
        case .wait(let names):
            throw TransientError(
                "the Secret \(secret.name) has no CA yet: waiting for \(names.joined(separator: ", "))")
        case .conflict:
            throw UsageError(
                "the Secret \(secret.name) and \(node.enrollment.files.path) have different CAs: delete this voter's "
                    + "volume if it is of an earlier mesh, or else remove the Secret's data")
        }
    }

    func keepWorkerToken() async throws {
        var secret = try await read("worker")
        let wanted = JoinGrant.pool(buildClass: node.subject.classes[0])
        let old = secret["token"].flatMap { try? JoinToken($0) }
        guard try old.flatMap({ try node.enrollment.read().grant(of: $0, now: Clock.seconds) }) != wanted else {
            return
        }
        // Also when the Secret was deleted, or its update failed.
        let idFile = node.enrollment.files.path.appending("worker-token-id")
        if let id = try CertificateFiles.readIfPresent(idFile) { _ = try node.enrollment.update { $0.revoke(id) } }
        let (token, record) = try node.enrollment.createToken(
            wanted, uses: EnrollmentState.usesMax, lifetime: EnrollmentState.poolLifetimeMax)
        secret["token"] = token.text
        secret["id"] = record.id
        try CertificateFiles.write(record.id, to: idFile, isSecret: false, replaces: true)
        try await update(secret)
    }

    func keepClientIdentities() async throws {
        for (key, subject) in clients { try await keepIdentity(of: subject, as: key) }
    }

    private func keepIdentity(of client: CertificateSubject, as entry: String) async throws {
        var secret = try await read("ci")
        let authority = try node.enrollment.files.authority()
        let identity = secret[entry].flatMap { try? MeshIdentity($0) }
        let file = identity.flatMap { try? CertificateFile(pem: $0.certificate, what: secret.name) }
        let old = file.flatMap { authority.certificate.hasSigned($0.leafDER) ? $0.leaf : nil }
        if let old, let identity, old.subject == client, identity.join == [clientAddress],
            !old.needsRenewal(Clock.seconds)
        {
            // A new volume does not know that the name is taken.
            guard node.enrollment.files.certificate(.client, old.name) == nil else { return }
        }
        let key = NodeKey()
        let issued = try authority.issue(
            client, to: key.publicKey, after: old?.subject == client ? old : nil, seconds: Self.clientLifetime,
            now: Clock.seconds)
        secret[entry] = try MeshIdentity(certificate: issued.pem, key: key.pem(), join: [clientAddress]).text()
        try await update(secret)
        try node.enrollment.record(issued)
    }

    func read(_ suffix: String) async throws -> PodSecrets.Secret {
        do { return try await api.read("\(prefix)-\(suffix)") } catch { throw TransientError("\(error)") }
    }

    private func update(_ secret: PodSecrets.Secret) async throws {
        do { try await api.update(secret) } catch { throw TransientError("\(error)") }
        logger.notice("updated the Secret \(secret.name)")
    }
}
