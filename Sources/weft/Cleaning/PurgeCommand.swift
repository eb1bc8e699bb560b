// `weft purge`: deletes all of a project's stages from a repo.
import ArgumentParser
import ImageCommands

struct PurgeCommand: AsyncParsableCommand, EnvironmentCommand {
    static let configuration = CommandConfiguration(
        commandName: "purge", abstract: "Delete the project's stages from a repo, with their custom and service tags.",
        discussion: """
            Images that Kubernetes uses are deleted too. Other projects' images stay, and so do tags that werf and \
            weft did not write, with their images.

            EXAMPLES
              weft purge --repo r.example.com/shop --dry-run
              weft purge --repo r.example.com/shop --final-repo r.example.com/shop-final
            """)

    @Option(help: ArgumentHelp("Repo of final images to purge as well.", valueName: "repo"))
    var finalRepo: String?

    @OptionGroup(title: "Deleting") var deleting: DeletingFlags
    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Registry APIs") var vendors: VendorFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    static let environment =
        ProjectFlags.environment + RepoFlags.environment + LogFlags.environment + FinalRepoFlags.plainEnvironment
        + DeletingFlags.environment + VendorFlags.environment

    func run() async throws {
        var options = CleanupOptions(repo: repo.options, vendor: vendors.primary, finalVendor: vendors.final)
        options.finalRepo = finalRepo
        options.isPurge = true
        try await deleting.run("purge", options, project, log)
    }
}
