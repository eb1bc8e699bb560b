// The flags of commands that reach a registry and have no repo.
import ArgumentParser
import CommandOptions
import CommandSupport
import FoundationEssentials
import Registry
import WerfFlags

struct DockerConfigFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp("Directory of the docker config (default: ~/.docker).", valueName: "path"),
        completion: .directory)
    var dockerConfig: String?

    static let environment = RepoFlags.environment.filter { $0.flag == "--docker-config" }

    var directory: DockerConfigDirectory {
        DockerConfigDirectory(dockerConfig, environment: ProcessInfo.processInfo.environment)
    }

    static func warnOfOverride(_ server: LoginServer) {
        let warning = DockerConfigDirectory.overrideWarning(
            for: server, environment: ProcessInfo.processInfo.environment)
        if let warning { Failure.note("Warning: " + warning) }
    }
}

struct RegistryTLSFlags: ParsableArguments {
    @Flag(help: "Use plain HTTP for the registry.")
    var insecureRegistry = false

    @Flag(help: "Skip verification of the registry's TLS certificate.")
    var skipTlsVerifyRegistry = false

    static let environment = [
        EnvironmentFlag("--insecure-registry", .isSet), EnvironmentFlag("--skip-tls-verify-registry", .isSet),
    ]

    var configuration: RegistryConfiguration {
        .ofCommand(dockerConfig: nil, allowsPlainHTTP: insecureRegistry, skipsTLSVerification: skipTlsVerifyRegistry) {
            Failure.note("Warning: " + $0)
        }
    }
}
