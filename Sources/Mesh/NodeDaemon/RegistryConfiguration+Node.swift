// How a node reaches registries.
import BlobExchange
import FoundationEssentials
import HTTPClient
import Images
import Logging
import MeshAccess
import Registry
import Sandbox
import Settings
import SystemPackage

extension RegistryConfiguration {
    /// The host's settings. A node may also speak plain HTTP with the upstreams that its config names so.
    ///
    /// It serves what it fetches to all its clients, so it gets no credentials of a user who started it with sudo.
    static func ofNode(_ settings: NodeSettings, _ logger: Logger) throws -> RegistryConfiguration {
        var configuration = ofHost { logger.warning("\($0)") }
        let directory = DockerConfigDirectory(nil, environment: ProcessInfo.processInfo.environment)
        configuration.credentials = DockerCredentials(directory: directory.path)
        configuration.plainHTTPHosts = try UpstreamRegistries.plainHTTPHosts(of: settings.registry.upstreams)
        if let cache = settings.cache, cache.allowsPlainHTTP {
            configuration.plainHTTPHosts.insert(cache.repository.registry)
        }
        return configuration
    }

    /// For upstreams, uploads and the remote cache, whose addresses the node's config gives. A mirror of an upstream may
    /// be another node that has this one as its mirror.
    var forConfiguredRegistries: RegistryConfiguration {
        var configuration = self
        configuration.hosts = hosts.withoutMirrors
        return configuration
    }

    /// For bases. A request may name any repository, so only the host's mirrors see a client certificate, and nothing
    /// sees a login. The client sends what the node can't pull, so the node gives up early.
    func forBases(_ settings: NodeSettings, _ logger: Logger) -> RegistryConfiguration {
        var configuration = withoutCredentials
        configuration.certificateHosts = []
        configuration.timeouts.connect = .seconds(5)
        configuration.bounds.attemptsMax = 2
        configuration.warn = { logger.warning("\($0)") }
        configuration.addressFilter = { [ownPort = settings.registry.listen.port] address, port, isConfined in
            // The node's own registry would stall on the download that is waiting for it.
            guard isConfined || port == ownPort else { return true }
            guard let networks = try? isConfined ? BlockedNetworks.ofSteps() : BlockedNetworks.ofThisHost() else {
                return false
            }
            return !networks.contains { IPNetwork($0)?.contains(address) ?? true }
        }
        return configuration
    }
}

extension RegistryReach {
    /// What the class's steps can reach, and the registries that the class or the node's config names.
    init(of buildClass: BuildClass, on node: NodeSettings) {
        // The clients of a node that listens on the loopback run on its host, and ask each registry themselves first.
        let sharesLoopback = buildClass.registries == nil && node.peers?.listen.isLoopback == true
        let access: Access =
            switch buildClass.network {
            case .none: .none
            case .nat: sharesLoopback ? .confinedWithLoopback : .confined
            case .host: .any
            }
        let upstreams = node.registry.upstreams.flatMap { [$0.name, String($0.place.prefix { $0 != "/" })] }
        let uploads = node.uploads.filter { $0.classes?.contains(buildClass.name) != false }.map(\.registry)
        var listed = Set(buildClass.registries ?? []).union(upstreams).union(uploads)
        if let cache = node.cache { listed.insert(cache.repository.registry) }
        self.init(access, listed: listed)
    }
}
