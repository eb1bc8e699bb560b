// `weft cleanup`: deletes from a repo the stages that no policy keeps.
import ArgumentParser
import CommandSupport
import ImageCommands
import RegistryCleanup
import SystemPackage
import WerfFlags

struct CleanupCommand: AsyncParsableCommand, EnvironmentCommand {
    static let configuration = CommandConfiguration(
        commandName: "cleanup", abstract: "Delete the stages of a repo that no policy keeps.",
        discussion: """
            A stage stays if the git history of origin keeps it (cleanup.keepPolicies in werf.yaml), if Kubernetes \
            uses it, if it is recent or in the keep list, or if a stage that stays was built from it.

            EXAMPLES
              weft cleanup --repo r.example.com/shop --dry-run
              weft cleanup --repo r.example.com/shop --without-kube --save-cleanup-report
            """)

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Keep stages built within this many hours (default: from werf.yaml, or 2).", valueName: "hours"))
    var keepStagesBuiltWithinLastNHours: Int?

    @Option(help: ArgumentHelp("File of tags to keep, one a line.", valueName: "path"), completion: .file())
    var keepList: String?

    @Option(help: ArgumentHelp("Repo of final images; it keeps what --repo keeps.", valueName: "repo"))
    var finalRepo: String?

    @OptionGroup(title: "Deleting") var deleting: DeletingFlags
    @OptionGroup(title: "Kubernetes") var kubernetes: KubeScanFlags
    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Registry APIs") var vendors: VendorFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    static let environment =
        ProjectFlags.environment + KubeScanFlags.environment(with: RepoFlags.environment) + LogFlags.environment
        + FinalRepoFlags.plainEnvironment
        + DeletingFlags.environment + VendorFlags.environment + [
            EnvironmentFlag("--keep-stages-built-within-last-n-hours", .text), EnvironmentFlag("--keep-list", .text),
        ]

    func validate() throws {
        guard let hours = keepStagesBuiltWithinLastNHours, hours < 0 else { return }
        throw ValidationError("--keep-stages-built-within-last-n-hours must be 0 or more")
    }

    func run() async throws {
        var options = CleanupOptions(repo: repo.options, vendor: vendors.primary, finalVendor: vendors.final)
        options.finalRepo = finalRepo
        options.keepHours = keepStagesBuiltWithinLastNHours
        options.keepList = try keepList.map(Self.readKeepList) ?? []
        options.kubernetes = try kubernetes.options(repo)
        try await deleting.run("cleanup", options, project, log)
    }

    private static func readKeepList(_ path: String) throws -> Set<String> {
        var bytes: [UInt8] = []
        do {
            let file = try FileDescriptor.open(FilePath(path), .readOnly)
            defer { try? file.close() }
            while bytes.count <= KeepList.bytesMax, case let part = try file.read(upTo: 1 << 16), !part.isEmpty {
                bytes += part
            }
        } catch { throw UsageError("--keep-list=\(path): \(error)") }
        return try KeepList.parse(bytes, path: path)
    }
}
