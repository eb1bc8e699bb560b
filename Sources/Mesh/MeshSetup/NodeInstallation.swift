// A node's directory on its host: the config is planned and checked before anything is written or a token is used.
import CommandSupport
import Enrollment
import FoundationEssentials
import Linux
import MeshAccess
import MeshAdmin
import NodeDaemon
import PKI
import Sandbox
import Settings
import SystemPackage

/// What `weft mesh init` and `weft mesh join` are told about the node; nil stands for the default.
package struct NodeOptions {
    package var name: String?
    package var address: String?
    package var port: Int?
    package var directory: String?
    package var store: String?
    /// A file whose top-level keys are added to the config.
    package var extraConfig: String?
    package var service: InstalledService.Kind?

    package init() {}

    /// With the defaults of a user other than root. The node's store is not that of the user's builds, whose IDs differ.
    var forCaller: NodeOptions {
        var options = self
        if NodeInstallation.isOfUser { options.store = store ?? NodeInstallation.user.data + "/weft-node" }
        return options
    }
}

struct NodeInstallation {
    static let usualDirectory: FilePath = "/etc/weft"
    /// Of `weft mesh init` and `join`. A user's is where that user's builds look for their mesh.
    static var defaultDirectory: FilePath { isOfUser ? absolute(user.home + "/.weft") : usualDirectory }
    static var user: UserDirectories { UserDirectories(ProcessInfo.processInfo.environment) }
    static var isOfUser: Bool { UserAccount.effectiveID != 0 }
    static let configName = "node.yaml"
    /// Within the first node's directory.
    static let authorityName = "ca"

    let directory: FilePath
    let host: HostAddress
    let port: Int
    let service: InstalledService
    private let store: FilePath?
    private let isAddressGiven: Bool
    private let extra: ExtraConfig?

    init(_ options: NodeOptions, host: HostAddress) throws {
        directory = options.directory.map(Self.absolute) ?? Self.defaultDirectory
        self.host = host
        port = options.port ?? MeshPorts.peers
        store = options.store.map(Self.absolute)
        isAddressGiven = options.address != nil
        extra = try options.extraConfig.map(ExtraConfig.init)
        service = try InstalledService(options.service, config: directory.appending(Self.configName))
        guard host != .ip([0, 0, 0, 0]), host != .ip(Array(repeating: 0, count: 16)) else {
            throw UsageError("--address=\(host): peers cannot connect to that; pass one address of this host")
        }
    }

    static func absolute(_ path: String) -> FilePath {
        FilePath(FileManager.default.currentDirectoryPath).pushing(FilePath(path)).lexicallyNormalized()
    }

    var address: String { host.endpoint(port: port) }
    var config: FilePath { directory.appending(Self.configName) }

    /// - Parameter more: YAML by key path. A top-level key of the extra config replaces all that would be below it.
    func configText(name: String, isVoter: Bool, _ more: [String: String]) throws -> String {
        let node = try PeerOperand("\(name)=\(host)")
        let plan = try MeshPlan(
            nodes: ["\(name)=\(host)"], clients: [], port: port, voters: isVoter ? 1 : 0, renewer: nil, nodeClasses: [])
        var values = try plan.values(of: node).merging(more) { $1 }
        if isVoter { values["ledger.bootstrap"] = "false" }
        if let store { values["store"] = "'" + store.string.replacing("'", with: "''") + "'" }
        // A node with this key does not follow its host's address.
        if isAddressGiven, !isVoter, case .ip = host { values["peers.advertise"] = "'\(address)'" }
        if case .ip(let bytes) = host, !HostNetwork.isOwn(host) {
            // Behind NAT, as with the public address of a cloud host.
            values["peers.listen"] = bytes.count == 4 ? "0.0.0.0:\(port)" : "'[::]:\(port)'"
            values["peers.advertise"] = "'\(address)'"
        }
        guard let extra else { return MeshPlan.config(of: node, values) }
        return MeshPlan.config(of: node, values.filter { !extra.replaces($0.key) }) + "\n" + extra.text
    }

    /// Throws the first reason why a node with this config would not start here.
    func check(_ text: String) async throws -> NodeSettings {
        let names = [Self.configName, ClientConfig.fileName, AuthorityCertificate.fileName, Self.authorityName]
        for path in names.map(directory.appending) where CertificateFiles.exists(path) {
            throw UsageError(
                "\(path) already exists: this host belongs to a mesh. Nothing was changed. To start over, stop its "
                    + "node and delete \(directory) and the store's `ledger` directory")
        }
        let settings = try parse(text)
        let ledger = FilePath(settings.store).appending("ledger")
        guard !CertificateFiles.exists(ledger) else {
            throw UsageError("\(ledger) holds the ledger of an earlier mesh: delete it, or pass another --store")
        }
        try await service.requireStopped()
        try checkHost(settings)
        return settings
    }

    func parse(_ text: String) throws -> NodeSettings {
        do { return try SettingsFile.node(planned: text, at: config.string) } catch let error as SettingsError {
            throw extra?.locate(error, in: text) ?? error
        }
    }

    func checkHost(_ settings: NodeSettings) throws {
        try NodeRequirements.checkAccess(settings)
        for probe in ListenProbe.all(of: settings) {
            let place = "cannot listen on \(probe.endpoint) (`\(probe.key)`)"
            switch probe.outcome {
            case .free: continue
            case .inUse: throw UsageError("\(place): the port is in use. Is a node already running here?")
            case .unavailable(let reason): throw UsageError("\(place): \(reason)")
            }
        }
        try NodeRequirements.check(settings)
        _ = try NodeUsers.areOwn(settings, tryingIn: HostProbes.nearestExisting(settings.store)) { _ in }
    }

    /// Replaces both configs of a node that has its certificate.
    func regenerate(name: String, isVoter: Bool, _ values: [String: String], nodes: [String]) throws {
        let text =
            "# Generated at each start of `weft node --from-env`: edit $WEFT_NODE_EXTRA_CONFIG instead.\n"
            + (try configText(
                name: name, isVoter: isVoter, values.merging(["peers.join": SharedConfig.list(nodes)]) { $1 }))
        if let denied = try parse(text).tls?.denied.map({ FilePath($0) }), !CertificateFiles.exists(denied) {
            try CertificateFiles.write(DenyList.heading, to: denied, isSecret: false, replaces: false)
        }
        let subject = try PeerFiles(folder: directory, name: name).read().subject
        try ClientConfig.writeText(of: subject, to: directory, join: [address] + nodes)
        try CertificateFiles.write(text, to: config, isSecret: false, replaces: true)
    }

    /// The node's config, and the client config for builds on its host, which ask their own node first.
    func write(_ text: String, _ client: ClientConfig, nodes: [String]) throws {
        try client.write(to: directory, join: [address] + nodes)
        try CertificateFiles.write(text, to: config, isSecret: false, replaces: false)
    }
}
