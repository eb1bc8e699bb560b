// `weft mesh usage`.
import ArgumentParser
import BuildRecords
import CommandSupport
import Settings

struct MeshUsageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show slot time, cache hits and bytes by repository.",
        discussion: "It sums the build records that nodes still have. A client sees the builds of its classes, a job "
            + "those of its scope, and an administrator sees all.")

    @Option(help: ArgumentHelp("Count the builds that started within this time.", valueName: "duration"))
    var since = "7d"

    @OptionGroup var flags: MeshFlags

    func validate() throws { _ = try seconds() }

    private func seconds() throws -> Int64 {
        guard let seconds = TimeSpan(since)?.duration.components.seconds, seconds > 0 else {
            throw ValidationError("--since=\(since): expected a time of at least 1s, as in 12h or 30d")
        }
        return seconds
    }

    func run() async throws {
        let period = try seconds() * 1_000
        let start: Int64 = max(0, Clock.milliseconds() - period)
        try await flags.withRecords { records in
            let report = try await records.usage(since: start)
            if flags.json { try flags.show(report) } else { report.lines.forEach(Output.line) }
            for warning in report.warnings { Failure.note("Warning: " + warning) }
        }
    }
}
