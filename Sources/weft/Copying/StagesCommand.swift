// `weft stages copy`: copies stages between repos and archives.
import ArgumentParser
import BuildDriver
import CommandOptions
import CommandSupport
import ImageCommands
import ProjectLoading
import Reports
import WerfFlags

struct StagesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stages", abstract: "Copy stages between repos and archives.", subcommands: [Copy.self])

    struct Copy: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "copy", abstract: "Copy stages to another repo, to an archive, or from an archive.",
            discussion: """
                Stages keep their tags, and no tag is overwritten. If the copy is interrupted, run it again. --repo \
                is not used, and --meta-repo, --secondary-repo and --cache-repo apply only to the build of --all=false.

                EXAMPLES
                  weft stages copy --from r.example.com/shop --to s.example.com/shop
                  weft stages copy --from r.example.com/shop --to archive:s.tar.gz --all=false
                  weft stages copy --from archive:s.tar.gz --to s.example.com/shop
                """)

        @Option(help: ArgumentHelp("Source: [docker://]REPO or archive:PATH.", valueName: "address"))
        var from: String

        @Option(help: ArgumentHelp("Destination: [docker://]REPO or archive:PATH.", valueName: "address"))
        var to: String

        @Flag(
            inversion: .prefixedNo,
            help: "Copy all stages; otherwise build the commit in --from, and copy its stages. Archives are read whole."
        )
        var all = true

        @OptionGroup(title: "Building") var reported: ReportFlags
        @OptionGroup(title: "Building") var build: BuildFlags
        @OptionGroup(title: "Building") var network: NetworkFlags
        @OptionGroup(title: "Repo") var repo: RepoFlags
        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        static let environment =
            BuildCommand.common.filter { $0.flag != "--final-repo" } + ReportFlags.environment

        func run() async throws {
            let job = try StageCopyJob(from: from, to: to)
            let source = all ? nil : job.sourceFlags(repo.options)
            let report = try source == nil ? nil : reported.path(build)
            let opening = project.options.writing([report?.path, job.output])
            let opened = try opening.keepingRendered {
                try OpenedProject.open(opening, store: reported.useBuildReport ? nil : source)
            }
            defer { opened.recordOutputs() }
            var scope = StageCopyJob.Scope.all
            if let entries = try reported.entries(at: report, requiring: []) {
                scope = .reported(entries)
            } else if let source {
                scope = .built(try await build.records(of: opened, source, network, log, savingTo: report))
            }
            let isQuiet = log.logQuiet
            let (copied, present) = try await job.run(opened, repo.options, try build.options(), scope: scope) {
                event in
                if case .warning(let text) = event, !isQuiet { Failure.note("Warning: " + text) }
            } onCopied: { tag in
                if !isQuiet { Output.line("Copied \(tag)") }
            }
            if !isQuiet { Output.line("Stages: \(copied) copied, \(present) already present.") }
        }
    }
}
