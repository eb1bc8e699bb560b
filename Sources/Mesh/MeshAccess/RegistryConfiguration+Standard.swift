// What the registry clients of commands and of nodes have in common.
import CommandSupport
import FoundationEssentials
import Logging
package import Registry

extension RegistryConfiguration {
    /// Without credentials and mirrors.
    package static var standard: RegistryConfiguration {
        var logger = Logger(label: "registry")
        logger.logLevel = .error
        var configuration = RegistryConfiguration(
            now: Clock.milliseconds, jitter: { Double.random(in: 0..<1) }, logger: logger,
            environment: ProcessInfo.processInfo.environment)
        configuration.userAgent = "weft/" + Program.version
        return configuration
    }
}
