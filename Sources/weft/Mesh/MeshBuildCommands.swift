// `weft mesh builds`, `logs` and `cancel`.
import ArgumentParser
import BuildRecords
import CommandSupport
import MeshAccess
import MeshProtocol
import PeerConnections
import Reports

struct MeshBuildsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "builds", abstract: "List running and past builds, or the stages of one.",
        discussion: "A client sees the builds of its classes, and an administrator sees all.")

    @Argument(help: "ID of a build, or its beginning: show its stages, or the targets of a bake.")
    var build: String?

    @Option(help: ArgumentHelp("List only builds of this project.", valueName: "name"))
    var project: String?

    @Flag(help: "List only running builds.")
    var running = false

    @Option(help: ArgumentHelp("List so many of the newest builds.", valueName: "number"))
    var limit = 20

    @OptionGroup var flags: MeshFlags

    func validate() throws { guard limit > 0 else { throw ValidationError("--limit=\(limit): must be at least 1") } }

    func run() async throws {
        try await flags.withRecords { records in
            let groups = GroupReader(records)
            if let build {
                let row = try await groups.details(of: groups.find(build))
                return flags.json ? try flags.show(row) : row.details.forEach(Output.line)
            }
            var filter = BuildFilter(limit: limit)
            filter.project = project ?? ""
            filter.isRunning = running
            if flags.json { return try await flags.show(records.list(filter).map { BuildRow($0) }) }
            try await BuildRow.table(groups.list(filter).map { BuildRow($0) }).forEach(Output.line)
        }
    }
}

struct MeshLogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs", abstract: "Print the log of a running or past build.",
        discussion: "With --json, each line of the log is one JSON object.")

    @Argument(help: "ID of the build, or its beginning.")
    var build: String

    @Argument(help: "Print only this IMAGE/STAGE, IMAGE or STAGE.")
    var stage: String?

    @Flag(name: .shortAndLong, help: "Keep printing until the build ends.")
    var follow = false

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        try await flags.withRecords { records in
            let groups = GroupReader(records)
            let group = try await groups.find(build)
            let end = try await groups.log(of: group, stage: stage, follows: follow) {
                entries in
                Output.print(try LogRow.text(of: entries, asJSON: flags.json))
            }
            if end.isLogTruncated { Failure.note("Warning: the log was too large, and lines are missing") }
            let error = end.error.isEmpty ? "" : ": " + HarmlessText.title(end.error)
            if !flags.json { Failure.note("Build \(group.id): \(end.outcome)\(error)") }
        }
    }
}

struct MeshCancelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Stop a running build, and wait until it has stopped.",
        discussion: "Only the client that started it, or an administrator, may cancel a build.")

    @Argument(help: "ID of the build, or its beginning.")
    var build: String

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        try await flags.withRecords { records in
            let groups = GroupReader(records)
            let row = BuildRow(try await groups.cancel(groups.find(build)))
            return flags.json ? try flags.show(row) : Output.line("Build \(row.id) is cancelled")
        }
    }
}

extension MeshFlags {
    func withRecords(_ body: @escaping @Sendable (RecordReader) async throws -> Void) async throws {
        try await ask { client, desk in
            do {
                try await body(
                    RecordReader(client.links, asking: desk) { Failure.note("Warning: " + HarmlessText.title($0)) })
            } catch { throw UsageError(HarmlessText.title("\(error)")) }
        }
    }
}
