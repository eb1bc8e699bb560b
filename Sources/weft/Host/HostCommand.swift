// `weft host`: what weft keeps on this host.
import ArgumentParser

struct HostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "host",
        abstract: "Manage weft's data on this host.",
        discussion: """
            EXAMPLES
              weft host cleanup --budget 20GiB        keep at most 20 GiB of data
              weft host cleanup --older-than 7d       delete data unused for a week
              weft host cleanup --budget 0B --dry-run show how much could be freed
            """,
        subcommands: [HostCleanupCommand.self])
}
