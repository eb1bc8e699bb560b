// The flags of every command that builds; names, defaults and variables are werf's.
import ArgumentParser
import BuildDriver
import CommandOptions
import Reports
import Solver
import WerfFlags

struct BuildFlags: ParsableArguments {
    @Flag(name: [.long, .customShort("p")], inversion: .prefixedNo, help: "Build independent stages in parallel.")
    var parallel = true

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Maximum concurrent stages per node; -1 for no limit. (default: 5 on this host, all slots on a mesh)",
            valueName: "number"))
    var parallelTasksLimit: Int?

    @Flag(help: "After a failure, keep building everything that does not depend on the failed stage.")
    var keepGoing = false

    @Flag(help: "Write a report of what was built.")
    var saveBuildReport = false

    @Option(
        help: ArgumentHelp("Build report file: .json or .env; .json if it has no extension.", valueName: "path"),
        completion: .file())
    var buildReportPath = BuildReportPath.standard

    @Flag(inversion: .prefixedNo, help: "Add counts and times of stages to a JSON report.")
    var buildReportOperations = true

    @Flag(
        name: .customLong("check-built-images"),
        help: "Build and copy nothing; fail if an image or a custom tag is missing from its repo.")
    var isCheck = false

    @Flag(
        name: [.long, .customShort("Z")],
        help: """
            Run no step; fail if a stage is missing. `build` still copies from secondary repos, fills final repos and \
            sets custom tags; other commands only check.
            """)
    var requireBuiltImages = false

    @Flag(help: "Run all steps again, and publish new tags that later builds prefer.")
    var noCache = false

    @Option(
        help: ArgumentHelp(
            "Like --no-cache, for this Dockerfile or Stapel stage and what is built on it; may be repeated, or a "
                + "comma-separated list.", valueName: "stage"))
    var noCacheFilter: [String] = []

    @OptionGroup(title: "Building") var caches: CacheFlags

    @Flag(inversion: .prefixedNo, help: "Select only final images (the default of `build` in a project for werf 3).")
    var finalImagesOnly: Bool?

    @Option(
        help: ArgumentHelp(
            "How long publishing waits while the registry or the ledger is unavailable, such as 30s, 5m or 1h.",
            valueName: "time"))
    var publishTimeout = "5m"

    @Option(
        name: [.long, .customLong("compression-format")],
        help: ArgumentHelp(
            "Compression of layers: gzip (default), none, or zstd, which older runtimes can't pull.",
            valueName: "format"), completion: .list(["gzip", "zstd", "none"]))
    var compression: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("0 to 9 for gzip (default: 1), 1 to 22 for zstd (default: 3).", valueName: "level"))
    var compressionLevel: String?

    @Flag(help: "If a command fails, open a shell in the files that it left.")
    var introspectError = false

    @Flag(help: "If a command fails, open a shell in the files before its stage.")
    var introspectBeforeError = false

    @Option(
        help: ArgumentHelp(
            "After the build, open a shell in IMAGE/STAGE, or in STAGE of each image; may be repeated.",
            valueName: "stage"))
    var introspectStage: [String] = []

    /// No step runs.
    var checkBuiltImages: Bool { isCheck || requireBuiltImages }

    func validate() throws {
        guard checkBuiltImages, noCache || !noCacheFilter.isEmpty else { return }
        let other = isCheck ? "--check-built-images" : "--require-built-images (or WERF_REQUIRE_BUILT_IMAGES)"
        throw ValidationError(
            "\(noCache ? "--no-cache" : "--no-cache-filter") builds stages again, and \(other) "
                + "builds nothing: use one of them")
    }

    static let environment: [EnvironmentFlag] = [
        EnvironmentFlag("--parallel", .isNotCleared), EnvironmentFlag("--parallel-tasks-limit", .text),
        EnvironmentFlag("--keep-going", .isSet), EnvironmentFlag("--publish-timeout", .text),
        EnvironmentFlag("--save-build-report", .isSet), EnvironmentFlag("--build-report-path", .text),
        EnvironmentFlag("--build-report-operations", .isNotCleared),
        EnvironmentFlag("--check-built-images", .isSet), EnvironmentFlag("--require-built-images", .isSet),
        EnvironmentFlag("--final-images-only", .isEither), EnvironmentFlag("--no-cache", .isSet),
        EnvironmentFlag("--no-cache-filter", .list),
        EnvironmentFlag("--compression", .text, "WERF_COMPRESSION", "WERF_COMPRESSION_FORMAT"),
        EnvironmentFlag("--compression-level", .text), EnvironmentFlag("--cache-from", .list),
        EnvironmentFlag("--cache-to", .list),
    ]

    var compressionOptions: CompressionOptions { CompressionOptions(format: compression, level: compressionLevel) }

    /// Nil unless the report is to have them.
    func statistics(of console: Console, _ outcome: BuildOutcome) -> BuildStatistics? {
        guard buildReportOperations else { return nil }
        var statistics = console.statistics
        statistics.restartCount = outcome.restartCount
        return statistics
    }

    /// - Parameter isFinalByDefault: the value of --final-images-only where the user gave none.
    func options(isFinalByDefault: Bool = false) throws -> BuildOptions {
        var options = BuildOptions(
            parallel: parallel, parallelTasksLimit: parallelTasksLimit, keepGoing: keepGoing,
            checkBuiltImages: checkBuiltImages, finalImagesOnly: finalImagesOnly ?? isFinalByDefault,
            publishTimeout: publishTimeout,
            noCache: noCache, noCacheFilter: noCacheFilter)
        options.introspection = IntrospectionOptions(
            afterError: introspectError, beforeError: introspectBeforeError, stages: introspectStage)
        options.caches = try caches.options
        return options
    }
}
