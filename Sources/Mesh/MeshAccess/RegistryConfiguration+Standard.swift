// What the registry clients of commands and of nodes have in common.
import CommandSupport
import FoundationEssentials
import Logging
package import Registry

extension RegistryConfiguration {
    /// This host's proxies, certificates, mirrors and insecure registries, without credentials.
    ///
    /// - Parameter warn: gets a sentence for each file that can't be used.
    package static func ofHost(warn: (String) -> Void) -> RegistryConfiguration {
        let environment = ProcessInfo.processInfo.environment
        var logger = Logger(label: "registry")
        logger.logLevel = .error
        var configuration = RegistryConfiguration(
            now: Clock.milliseconds, jitter: { Double.random(in: 0..<1) }, logger: logger,
            environment: environment)
        configuration.hosts = RegistryHosts(environment: environment, warn: warn)
        configuration.userAgent = "weft/" + Program.version
        return configuration
    }
}
