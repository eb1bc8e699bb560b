// `weft cache prune`: keeps a remote cache within an age and a size.
import ArgumentParser
import CommandOptions
import CommandSupport
import ImageCommands
import RegistryCleanup
import RemoteCaching
import Reports
import SystemPackage
import WerfFlags

struct CacheCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cache", abstract: "Manage remote caches.", subcommands: [Prune.self])

    struct Prune: AsyncParsableCommand, EnvironmentCommand, MeshOption {
        private struct Row: Encodable {
            let dryRun: Bool
            let deletedEntries: Int
            let deletedBytes: Int64
            let keptEntries: Int
            let keptBytes: Int64
        }

        static let configuration = CommandConfiguration(
            commandName: "prune", abstract: "Delete superseded and least recently used entries of a remote cache.",
            discussion: """
                Safe to run alongside builds. Images and BuildKit's caches stay. A registry frees the space at its next \
                garbage collection.

                EXAMPLES
                  weft cache prune --repo r.example.com/cache --older-than 7d
                  weft cache prune --dir /var/cache/shop --budget 5GiB --dry-run
                """)

        @Option(
            help: ArgumentHelp(
                "Repository of --cache-to or of the nodes' cache.repo, without a tag.", valueName: "repo"))
        var repo: String?

        @Option(help: ArgumentHelp("Directory of a type=local cache.", valueName: "path"), completion: .directory)
        var dir: String?

        @Option(
            help: ArgumentHelp("Delete entries unused for this long, such as 7d.", valueName: "time"),
            transform: HostSizes.seconds)
        var olderThan: Int64?

        @Option(help: ArgumentHelp("Maximum size, such as 20GiB.", valueName: "size"), transform: HostSizes.bytes)
        var budget: Int64?

        @Flag(help: "Show what would be deleted, and change nothing.")
        var dryRun = false

        @Flag(help: "Print JSON.")
        var json = false

        @OptionGroup(title: "Registry") var credentials: DockerConfigFlags
        @OptionGroup(title: "Registry") var tls: RegistryTLSFlags
        @OptionGroup(title: "Registry") var vendor: RepoVendorFlags

        static let environment =
            DockerConfigFlags.environment + RegistryTLSFlags.environment
            + VendorFlags.environment.filter { !$0.flag.hasPrefix("--final-") }
            + [EnvironmentFlag("--dry-run", .isSet)]

        func validate() throws {
            guard (repo == nil) != (dir == nil) else { throw ValidationError("specify either --repo or --dir") }
            guard olderThan != nil || budget != nil else {
                throw ValidationError("specify --older-than, --budget or both")
            }
        }

        func run() async throws {
            let plan = try await prune(
                RemoteCacheLimits(
                    usedSince: olderThan.map { Clock.seconds - $0 + 1 }, bytes: budget, now: Clock.seconds))
            let row = Row(
                dryRun: dryRun, deletedEntries: plan.deleted.count, deletedBytes: plan.deletedBytes,
                keptEntries: plan.kept.count, keptBytes: plan.keptBytes)
            if json {
                Output.line(try JSONText.of(row))
            } else {
                let deleted = "\(row.deletedEntries) (\(ReadableNumber.bytes(row.deletedBytes)))"
                Output.line("Entries \(dryRun ? "to delete" : "deleted"): \(deleted)")
                Output.line("Entries kept: \(row.keptEntries) (\(ReadableNumber.bytes(row.keptBytes)))")
            }
            guard let first = plan.refusals.first else { return }
            throw RemoteCacheError(
                "the registry refused to delete \(plan.refusals.count) of the entries; the first: \(first)")
        }

        /// The repo may be in a node's registry.
        var mesh: String? { repo == nil ? "none" : nil }

        private func prune(_ limits: RemoteCacheLimits) async throws -> PrunePlan {
            guard let repo else { return try RemoteCacheDirectory(FilePath(dir ?? "")).prune(limits, isDryRun: dryRun) }
            var flags = try RepoFlags.parse(["--repo=" + repo]).options
            flags.insecureRegistry = tls.insecureRegistry
            flags.skipTlsVerifyRegistry = tls.skipTlsVerifyRegistry
            flags.dockerConfig = credentials.dockerConfig
            return try await RemoteCachePruning.run(flags, vendor: vendor.options, limits, isDryRun: dryRun)
        }
    }
}
