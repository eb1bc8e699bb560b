// How a node reaches registries.
import BlobExchange
import FoundationEssentials
import Images
import MeshAccess
import Registry
import Settings
import SystemPackage

extension RegistryConfiguration {
    /// A node may speak plain HTTP with the upstreams that its config names so.
    ///
    /// It serves what it fetches to all its clients, so it gets no credentials of a user who started it with sudo. It gets
    /// no mirrors of its host either: they may be the node itself.
    static func ofNode(_ settings: NodeSettings) throws -> RegistryConfiguration {
        var configuration = standard
        let home = ProcessInfo.processInfo.environment["HOME"] ?? "/root"
        configuration.credentials = DockerCredentials(directory: FilePath(home + "/.docker"))
        configuration.plainHTTPHosts = try UpstreamRegistries.plainHTTPHosts(of: settings.registry.upstreams)
        if let cache = settings.cache, cache.allowsPlainHTTP {
            configuration.plainHTTPHosts.insert(cache.repository.registry)
        }
        return configuration
    }
}
