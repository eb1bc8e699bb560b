// `weft includes`: the lock file, and the files that includes bring.
import ArgumentParser
import ProjectLoading
import Projects
import Reports
import WerfFlags

struct IncludesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "includes", abstract: "Manage configuration included from other repositories.",
        discussion: """
            EXAMPLES
              weft includes update                 write werf-includes.lock
              weft includes ls-files               list files and their sources
              weft includes get-file werf.yaml     print a file
            """,
        subcommands: [Update.self, ListFiles.self, GetFile.self])

    struct Update: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "update", abstract: "Pin each include to its latest commit in werf-includes.lock.",
            discussion: """
                EXAMPLES
                  weft includes update && git add werf-includes.yaml werf-includes.lock
                """)
        static let environment = ConfigCommand.Render.environment

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let isChanged = try ProjectIncludes(project.options).update()
            if log.logQuiet { return }
            Output.line(isChanged ? "Updated \(IncludesLock.path); commit it." : "\(IncludesLock.path) is up to date.")
        }
    }

    struct ListFiles: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls-files", abstract: "List the project's files and included files, with their sources.",
            discussion: """
                EXAMPLES
                  weft includes ls-files '.werf/**'
                  weft includes ls-files --filter source=local,common.git
                """)
        static let environment =
            ConfigCommand.Render.environment + [EnvironmentFlag("--filter", .text, "WERF_INCLUDES_LIST_FILTER")]

        @Argument(help: ArgumentHelp("Patterns of the files to list (default: all).", valueName: "glob"))
        var globs: [String] = []

        @Option(
            help: ArgumentHelp(
                "List only these sources: `local`, or part of a repository's URL.", valueName: "source=a,b"),
            transform: { (text: String) throws -> [String] in
                guard text.hasPrefix("source=") else { throw ValidationError("expected source=NAME[,NAME…]") }
                return text.dropFirst("source=".count).split { $0 == "," || $0 == " " }.map(String.init)
            })
        var filter: [String]?

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let files = try ProjectIncludes(project.options).list(globs, from: filter ?? [])
            for line in TextTable.lines([["PATH", "SOURCE"]] + files.map { [$0.path, $0.source] }) { Output.line(line) }
        }
    }

    struct GetFile: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "get-file", abstract: "Print a file, from the project or else from its includes.",
            discussion: """
                EXAMPLES
                  weft includes get-file backend.Dockerfile
                """)
        static let environment = ConfigCommand.Render.environment

        @Argument(help: ArgumentHelp("The file, relative to the project.", valueName: "path"), completion: .file())
        var path: String

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws { Output.print(bytes: try ProjectIncludes(project.options).read(path)) }
    }
}
