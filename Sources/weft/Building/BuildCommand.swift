// `weft build`: builds the images of a project and publishes their stages.
import ArgumentParser
import BuildDriver
import CommandSupport
import ProjectLoading
import Projects
import Reports
import Solver

struct BuildCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "build",
        abstract: "Build images and publish their stages.",
        discussion: """
            Reads werf.yaml and Dockerfiles from the current commit, reuses every stage whose digest is already in \
            the repo, builds the rest in parallel, and publishes them.

            EXAMPLES
              weft build
              weft build --repo registry.example.com/shop --save-build-report
              weft build backend 'report/*' --parallel-tasks-limit=8
              weft build --dev                  include uncommitted changes
              weft build --check-built-images   only report missing images
              weft build -Z --final-repo REPO   promote images that are built
              weft build --keep-going --trace build.json
              weft build --verify               check that the build is reproducible
            """)

    @Argument(
        help: ArgumentHelp("Names or patterns of images to build (default: all).", valueName: "image"),
        completion: Completions.images)
    var images: [String] = []

    @Option(
        help: ArgumentHelp(
            "Save a trace for chrome://tracing or ui.perfetto.dev, even if the build fails.", valueName: "file"),
        completion: .file())
    var trace: String?

    @Flag(
        help: """
            Check reproducibility: build each uncached stage twice, on a different node if possible, and list the \
            files that differ, ignoring timestamps. Images are still published; the exit code is 1 if any stage \
            differs.
            """)
    var verify = false

    @OptionGroup(title: "Building") var build: BuildFlags
    @OptionGroup(title: "Building") var network: NetworkFlags
    @OptionGroup(title: "Final images") var finals: FinalReposFlags
    @OptionGroup(title: "Final images") var tags: CustomTagFlags
    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    func run() async throws {
        guard !build.isCheck || !build.requireBuiltImages else {
            throw UsageError(
                "--check-built-images copies nothing, and --require-built-images promotes images: use one of them, and "
                    + "set the other's variable, WERF_CHECK_BUILT_IMAGES or WERF_REQUIRE_BUILT_IMAGES, to false if the "
                    + "job inherits it")
        }
        let console = try Console(log)
        let reportPath = try build.saveBuildReport ? BuildReportPath(build.buildReportPath) : nil
        let trace = try trace.map { try TraceFile($0) }
        let opened = try project.options.pointingToDockerBuild {
            try project.options.keepingRendered {
                try OpenedProject.read(project.options.writing([reportPath?.path, self.trace]), store: repo.options)
            }
        }
        defer { opened.recordOutputs() }
        try project.options.keepRendered(opened.project)
        let environment = try BuildEnvironment(
            repo.options, network: network.backendNetwork, allowing: network.allow,
            compression: build.compressionOptions
        ) { event in
            trace?.record(event)
            console.show(event)
        }
        let outcome: BuildOutcome
        let records: [ImageRecord]
        do {
            var flags = try build.options(isFinalByDefault: opened.project.werfVersion.selectsFinalImagesOnly)
            flags.isPromotion = build.requireBuiltImages
            let session = BuildSession(opened: opened, environment: environment, flags: flags, verifies: verify)
            let result = try await FinalImageOptions(images, copyingTo: finals.finalRepo, tagging: tags.addCustomTag)
                .build(in: session) { _, _ in }
            outcome = result.outcome
            records = result.records
        } catch {
            await console.end(failure: "\(error)", closing: environment)
            try trace?.write()
            throw ExitCode(1)
        }
        let doubt = outcome.errorMessage ?? Self.doubt(of: outcome)
        await console.end(failure: doubt, closing: environment)
        try trace?.write()
        Ending.keep(opened, environment, outcome)
        // What was published is told, also when some of it comes out otherwise each time.
        if let reportPath, outcome.errorMessage == nil {
            try ReportFile.write(records, to: reportPath, statistics: build.statistics(of: console, outcome))
        }
        guard doubt == nil else { throw ExitCode(1) }
    }

    /// What making stages again came to; nil when all were the same.
    private static func doubt(of outcome: BuildOutcome) -> String? {
        guard let verification = outcome.verification, verification.different > 0 else { return nil }
        return
            "the images were built, but \(verification.different) of \(verification.stages) "
            + "stages are not reproducible, see above"
    }
}
