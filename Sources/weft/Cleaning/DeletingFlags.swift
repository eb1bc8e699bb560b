// The flags of commands that delete from a repo; names and defaults are werf's.
import ArgumentParser
import CommandOptions
import ImageCommands
import ProjectLoading
import WerfFlags

struct DeletingFlags: ParsableArguments {
    @Flag(help: "Show what would be deleted, and change nothing.")
    var dryRun = false

    @Flag(name: [.long, .customShort("p")], inversion: .prefixedNo, help: "Send several requests at once.")
    var parallel = true

    @Option(
        parsing: .unconditional, help: ArgumentHelp("Maximum concurrent requests; -1 for 64.", valueName: "number"))
    var parallelTasksLimit = 10

    @Flag(help: "Write a report of what was kept and deleted.")
    var saveCleanupReport = false

    @Option(help: ArgumentHelp("Report file; .json if it has no extension.", valueName: "path"), completion: .file())
    var cleanupReportPath = ".werf-cleanup-report.json"

    static let environment = [
        EnvironmentFlag("--dry-run", .isSet), EnvironmentFlag("--parallel", .isNotCleared),
        EnvironmentFlag("--parallel-tasks-limit", .text), EnvironmentFlag("--save-cleanup-report", .isSet),
        EnvironmentFlag("--cleanup-report-path", .text),
    ]

    private static let concurrencyMax = 64

    var concurrency: Int {
        guard parallel else { return 1 }
        return parallelTasksLimit < 1 ? Self.concurrencyMax : min(parallelTasksLimit, Self.concurrencyMax)
    }

    /// Runs `command`, which is `cleanup` or `purge`, and prints its outcome.
    func run(_ command: String, _ options: CleanupOptions, _ project: ProjectFlags, _ log: LogFlags) async throws {
        let output = try CleanupOutput(
            command: command, self, log, repo: options.repo.repo, finalRepo: options.finalRepo)
        var options = options
        options.isDryRun = dryRun
        options.concurrency = concurrency
        let opening = project.options.writing([output.reportPath])
        let opened = try opening.keepingRendered { try OpenedProject.open(opening) }
        defer { opened.recordOutputs() }
        try output.finish(await CleanupSession(opened, options).run(onDeleted: output.show))
    }
}
