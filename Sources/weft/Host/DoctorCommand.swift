// `weft doctor`: checks this host for what builds and nodes need.
import ArgumentParser
import BuildDriver
import CommandSupport
import FoundationEssentials
import HostChecks
import MeshAccess
import MeshPolicy
import Registry
import Reports
import Settings
import WerfFlags

struct DoctorCommand: AsyncParsableCommand, EnvironmentCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check this host for what builds and nodes need.",
        discussion: """
            Mounts an overlay and runs a container as a build does, and says what to do about each problem. \
            Exits with 1 if a check failed. Without --config, what only nodes need is a warning.

            EXAMPLES
              weft doctor
              weft doctor --repo localhost:5000/shop   also check a repo and the clock
              weft doctor --config a.yaml              check what this node needs
            """)

    @Option(help: ArgumentHelp("Directory of layers, blobs and caches.", valueName: "path"), completion: .directory)
    var backendStoragePath = DefaultStore.path

    @Option(help: ArgumentHelp("Node config file; its store is checked.", valueName: "file"), completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("Registry repository to check for read access.", valueName: "repo"))
    var repo = ":local"

    @Flag(help: "Use plain HTTP for the registry.")
    var insecureRegistry = false

    @Flag(help: "Skip verification of the registry's TLS certificate.")
    var skipTlsVerifyRegistry = false

    @Option(
        help: ArgumentHelp("Directory of the docker config with credentials.", valueName: "path"),
        completion: .directory)
    var dockerConfig: String?

    @Flag(help: "Print JSON.")
    var json = false

    static let environment = RepoFlags.environment.filter {
        ["--backend-storage-path", "--repo", "--insecure-registry", "--skip-tls-verify-registry", "--docker-config"]
            .contains($0.flag)
    }

    /// A CA file that can't be read is for the report to name.
    private static func settings(_ path: String) throws -> NodeSettings {
        let config = try SettingsFile.node(path)
        return (try? NodePolicy(stored: config).settings) ?? config
    }

    func run() async throws {
        let report = await Doctor(
            store: backendStoragePath, node: try config.map(Self.settings), repo: repoCheck(),
            environment: ProcessInfo.processInfo.environment
        ).run()
        Output.line(json ? try JSONText.of(report) : Self.text(report))
        if !report.ok { throw ExitCode(1) }
    }

    private func repoCheck() -> RepoCheck? {
        guard repo != ":local" else { return nil }
        let configuration = RegistryConfiguration.ofCommand(
            dockerConfig: dockerConfig, allowsPlainHTTP: insecureRegistry, skipsTLSVerification: skipTlsVerifyRegistry
        ) { Failure.note("Warning: " + $0) }
        return RepoCheck(repo: repo, configuration: configuration)
    }

    private static func text(_ report: HostReport) -> String {
        func rows(_ results: [CheckResult]) -> [[String]] {
            results.flatMap { result in
                [["  " + result.status.rawValue, result.name, result.detail]]
                    + (result.fix.map { [["", "", "fix: " + $0]] } ?? [])
            }
        }
        let all = report.build + report.node
        let (failed, warnings) = (all.count { $0.status == .failed }, all.count { $0.status == .warning })
        let table = [["Builds"]] + rows(report.build) + [["Nodes"]] + rows(report.node)
        let summary = "\(failed) failed, \(warnings) \(warnings == 1 ? "warning" : "warnings")"
        return (TextTable.lines(table) + ["", summary]).joined(separator: "\n")
    }
}
