// How a command and a node reach registries on this host.
import BlobExchange
import CommandSupport
import FoundationEssentials
import Logging
package import Registry
package import Settings
import SystemPackage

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
