// `weft version`: werf's spelling of `--version`.
import ArgumentParser

struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version.",
        discussion: """
            EXAMPLES
              weft version
            """)

    func run() { Output.line(Weft.version) }
}
