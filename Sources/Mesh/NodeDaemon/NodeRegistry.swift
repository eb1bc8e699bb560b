// The registry that a node is: its contents, who may do what, and what peers are asked for.
import BlobExchange
import BlobStore
import HTTPMessages
import Linux
import Logging
import PKI
import RegistryServer
import Settings
import SystemPackage
import TLS
import Transport

struct NodeRegistry {
    /// For docker and people, with what peers have.
    let service: RegistryService
    /// For peers: only what is here, so that nobody is asked in a circle, and no `:local` image.
    let forPeers: RegistryService
    /// What it shows its clients, and whose certificates it believes. Nil: it speaks plain HTTP.
    private let tls: CurrentTLSContext?
    private let authority: String?
    private let settings: RegistrySettings
    private let rights: SettingsRights
    /// Nil if the store had no disk space for it.
    private let hostToken: HostToken?
    /// Of the listener, and of the service behind it.
    private let refusals: Refusals

    /// Threads that compress one layer.
    private static let compressionCores = 2

    /// - Parameters:
    ///   - authority: path of the mesh's: certificates that it gave say who asks. Nil without a mesh.
    ///   - refusal: why a certificate counts no more; nil when it does.
    ///   - members: addresses of the mesh's registries. What one has all have, so one may stand for another.
    init(
        _ settings: RegistrySettings, authority: String?, refusal: @escaping @Sendable ([UInt8]) -> String?,
        members: @escaping @Sendable () -> [String] = { [] }, store: Store, threads: BlockingThreads,
        missing: any MissingContents, logger: Logger
    ) throws {
        self.authority = authority
        self.settings = settings
        tls = try settings.tls.map { try CurrentTLSContext(Self.tls($0, authority)) }
        let contents = StoredContents(store: store)
        var hostToken: HostToken?
        do { hostToken = try HostToken(in: store.root) } catch {
            logger.warning("the registry has no token for this host: \(error)")
        }
        self.hostToken = hostToken
        let login = settings.listen.isLoopback ? hostToken?.loginCommand(for: settings.listen) : nil
        if let login { logger.info("to pull from the registry on this host, run: \(login)") }
        rights = SettingsRights(try Self.rights(settings, hostToken)) { refusal($0) == nil ? Self.names(in: $0) : [] }
        let own = settings.addresses
        let refusals = Refusals(at: "registry", logger: logger)
        self.refusals = refusals
        service = RegistryService(
            contents: contents, projects: ProjectImages(store: store, cores: Self.compressionCores), missing: missing,
            rights: rights, loginHint: login.map { "log in with a user's token, or to pull, run: " + $0 },
            upstreams: Set(settings.upstreams.map(\.name)),
            isOwn: { name in
                guard let address = Endpoint(registry: name) else { return false }
                return own.contains(address) || members().contains(address.description)
            }, threads: threads, log: { logger.warning("\($0)") },
            refused: { refusals.note(.init($0), of: $1.address, $2) })
        forPeers = RegistryService(
            contents: contents, rights: NodeRights(), threads: threads, log: { logger.warning("\($0)") })
    }

    private static func names(in certificate: [UInt8]) -> Set<String> {
        guard let peer = try? CertifiedPeer(der: certificate) else { return [] }
        return Set([peer.name] + peer.classes.map { "class:" + $0 })
    }

    private static func rights(_ settings: RegistrySettings, _ hostToken: HostToken?) throws -> RightsSettings {
        var rights = RightsSettings()
        if let users = settings.users {
            rights.tokens = try RegistryTokens(file: FilePath(users)).hashesByName.compactMap {
                TokenRecord(user: $0, hash: $1)
            }
        }
        for rule in settings.push { rights.grants += grants(rule, [.pull, .push, .delete], settings) }
        for rule in settings.pull { rights.grants += grants(rule, [.pull], settings) }
        rights.localImageReaders = settings.localImages.map { who($0, settings) }
        if let record = hostToken?.record {
            rights.tokens.append(record)
            rights.grants += grants(.everything(for: .user(record.user)), [.pull], settings)
            rights.localImageReaders.append(.user(record.user))
        }
        return rights
    }

    private static func grants(
        _ rule: RepoRule, _ actions: Set<RegistryAction>, _ settings: RegistrySettings
    ) -> [RightsSettings.Grant] {
        rule.who.flatMap { principal in
            rule.repos.map { RightsSettings.Grant(who: who(principal, settings), actions: actions, repos: $0) }
        }
    }

    private static func who(_ principal: Principal, _ settings: RegistrySettings) -> RightsSettings.Who {
        switch principal {
        case .user(let name): .user(name)
        case .client(let name), .node(let name): .certificate(name)
        case .ofClass(let name): .certificate("class:" + name)
        case .anyone: settings.anonymousPull ? .anyone : .anyoneKnown
        }
    }

    // MARK: Certificates and tokens

    static func tls(_ pair: KeyPair, _ authority: String?) throws -> TLSSettings {
        func bytes(_ path: String) throws -> [UInt8] { Array(try CertificateFiles.read(FilePath(path)).utf8) }
        let identity = TLSSettings.Identity(certificates: try bytes(pair.certificate), key: try bytes(pair.key))
        return .registry(identity: identity, authorities: try authority.map(bytes) ?? [])
    }

    /// Files whose change `reload` has to follow.
    var paths: [String] { (settings.tls.map { [$0.certificate, $0.key] } ?? []) + (settings.users.map { [$0] } ?? []) }

    /// Reads the users' tokens again, and the certificates, for new connections.
    func reload() throws {
        // One bad file does not keep the other out.
        let certificates = Result {
            if let tls, let files = settings.tls { try tls.replace(by: Self.tls(files, authority)) }
        }
        rights.replace(by: try Self.rights(settings, hostToken))
        try certificates.get()
    }

    /// Binds the listener that the settings name.
    func listen(_ settings: RegistrySettings, logger: Logger) async throws -> Listener {
        try await Listener.bind(
            address: settings.listen.host, port: settings.listen.port, tls: tls, service: service, limits: .registry,
            refusals: refusals, logger: logger)
    }
}

extension Refusals.Reason {
    fileprivate init(_ fault: RegistryFault) {
        self =
            switch fault {
            case .rights: .rights
            case .name: .name
            case .body: .body
            case .crowd: .crowd
            }
    }
}
