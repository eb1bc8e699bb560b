// `weft host cleanup`: makes room in the store, the least recently used first.
import ArgumentParser
import BlobStore
import CommandOptions
import CommandSupport
import NodeDaemon
import Reports
import Settings
import SystemPackage
import WerfFlags

struct HostCleanupCommand: AsyncParsableCommand, EnvironmentCommand {
    static let configuration = CommandConfiguration(
        commandName: "cleanup",
        abstract: "Free disk space by deleting the least recently used layers, blobs and cached steps.",
        discussion: """
            Safe to run alongside builds and nodes. Anything in use is kept, as are images in local repos and tagged \
            images pushed to this host's registry. Deleted data is fetched or rebuilt when a build needs it. A node \
            runs garbage collection automatically, including in its cache repos. So does weft docker serve.

            EXAMPLES
              weft host cleanup --budget 50GiB             keep the store below 50 GiB
              weft host cleanup --older-than 7d --images   also delete old local images
              weft host cleanup --budget 0B --dry-run      show how much could be freed
            """)

    @Option(help: ArgumentHelp("Directory of layers, blobs and caches.", valueName: "path"), completion: .directory)
    var backendStoragePath = DefaultStore.path

    @Option(
        help: ArgumentHelp("Maximum store size, such as 20GiB (default: no limit).", valueName: "size"),
        transform: HostSizes.bytes)
    var budget: Int64?

    @Option(
        help: ArgumentHelp("Minimum free space on the store's file system (default: 5GiB).", valueName: "size"),
        transform: HostSizes.bytes)
    var reserve: Int64 = HostSizes.reserve

    @Option(
        help: ArgumentHelp(
            "Delete data unused for this long, such as 7d, even if there is enough space.", valueName: "time"),
        transform: HostSizes.seconds)
    var olderThan: Int64?

    @Flag(help: "Also delete RUN --mount=type=cache caches.")
    var caches = false

    @Flag(help: "Also delete images in local repos.")
    var images = false

    @Flag(help: "Show what would be deleted, without deleting anything.")
    var dryRun = false

    @Flag(help: "Print JSON.")
    var json = false

    @OptionGroup(title: "Output") var log: LogFlags

    /// Only werf's: a pipeline's own WERF_IMAGES must not delete images.
    static let environment: [EnvironmentFlag] =
        LogFlags.environment + [
            EnvironmentFlag("--backend-storage-path", .text), EnvironmentFlag("--dry-run", .isSet),
        ]

    func run() async throws {
        var request = CleaningRequest(budget: budget, reserve: reserve, ageMax: olderThan, isDryRun: dryRun)
        if caches { request.kinds.insert(.cache) }
        if images { request.kinds.insert(.image) }
        let cleaning = try StoreCleaning(existing: FilePath(backendStoragePath), isDryRun: dryRun) { Failure.note($0) }
        defer { cleaning.close() }
        guard let report = try cleaning.clean(request) else {
            throw UsageError("another cleanup of \(backendStoragePath) is in progress: retry when it has finished")
        }
        guard json || dryRun || !log.logQuiet else { return }
        Output.line(
            json ? try JSONText.of(CleaningRow(report, isDryRun: dryRun)) : CleaningText.of(report, isDryRun: dryRun))
    }
}

enum HostSizes {
    static let reserve = Int64(CapacitySettings.defaultReserve)

    @Sendable static func bytes(_ text: String) throws -> Int64 {
        guard let size = ByteSize(text) else {
            throw ValidationError("invalid size \"\(text)\": expected a whole number and a unit, such as 20GiB")
        }
        return Int64(size.bytes)
    }

    @Sendable static func seconds(_ text: String) throws -> Int64 {
        guard let span = TimeSpan(text) else {
            throw ValidationError("invalid duration \"\(text)\": expected a whole number and a unit, such as 7d or 12h")
        }
        return span.duration.components.seconds
    }
}
