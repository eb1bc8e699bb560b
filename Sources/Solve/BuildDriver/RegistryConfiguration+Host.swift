// How a command and a node reach registries on this host.
import BlobExchange
import CommandSupport
import FoundationEssentials
import Logging
import MeshAccess
package import Registry
package import Settings
import SystemPackage
import TLS

extension RegistryConfiguration {
    /// With all of the user's credentials, and the host's mirrors.
    ///
    /// - Parameter dockerConfig: the directory of Docker's config; nil: that of the user's home.
    package static func ofCommand(
        dockerConfig: String?, allowsPlainHTTP: Bool, skipsTLSVerification: Bool,
        warn: @escaping @Sendable (String) -> Void
    ) -> RegistryConfiguration {
        var configuration = base
        let environment = ProcessInfo.processInfo.environment
        configuration.credentials = DockerCredentials(directory: dockerConfig, environment: environment, warn: warn)
        configuration.mirrors = RegistryMirrors(environment: environment, warn: warn)
        configuration.allowsPlainHTTP = allowsPlainHTTP
        configuration.skipsTLSVerification = skipsTLSVerification
        return configuration
    }

    /// The client's certificate and the mesh's CA count for the registries of the nodes in `join`. A mesh config that can't
    /// be used changes nothing here: whoever opens the mesh reports it.
    ///
    /// - Parameter option: --mesh.
    package func withIdentity(ofMesh option: String?) -> RegistryConfiguration {
        guard let mesh = try? SettingsFile.client(option: option), let read = try? MeshFiles(mesh.tls).read(for: mesh)
        else { return self }
        var configuration = self
        configuration.identity = try? RegistryIdentity(
            certificates: read.identity.certificates, key: read.identity.key, authorities: read.authority,
            hosts: mesh.join.map(\.host))
        return configuration
    }

    /// Of a node: it may speak plain HTTP with the upstreams that its config names so.
    ///
    /// It serves what it fetches to all its clients, so it gets no credentials of a user who started it with sudo. It gets
    /// no mirrors of its host either: they may be the node itself.
    package static func ofNode(_ settings: NodeSettings) throws -> RegistryConfiguration {
        var configuration = base
        let home = ProcessInfo.processInfo.environment["HOME"] ?? "/root"
        configuration.credentials = DockerCredentials(directory: FilePath(home + "/.docker"))
        configuration.plainHTTPHosts = try UpstreamRegistries.plainHTTPHosts(of: settings.registry.upstreams)
        return configuration
    }

    private static var base: RegistryConfiguration {
        var logger = Logger(label: "registry")
        logger.logLevel = .error
        var configuration = RegistryConfiguration(
            now: Clock.milliseconds, jitter: { Double.random(in: 0..<1) }, logger: logger,
            environment: ProcessInfo.processInfo.environment)
        configuration.userAgent = "weft/" + Program.version
        return configuration
    }
}
