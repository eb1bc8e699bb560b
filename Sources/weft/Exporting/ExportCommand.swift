// `weft export`: copies images to where others use them, without what only builds need.
import ArgumentParser
import BuildDriver
import CommandSupport
import Fetching
import ImageCommands
import ProjectLoading
import Projects
import Reports
import WerfFlags

struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Build images if needed, and copy them to a registry or into files.",
        discussion: """
            The label weft.input-record and labels that begin with "werf" are removed. When exporting several images, \
            make each name unique with one of the placeholders \
            %image%, %image_slug%, %image_safe_slug% and %image_content_based_tag%. An image with \
            several platforms is exported as an index; a docker-archive needs a single --platform.

            EXAMPLES
              weft export backend --tag registry.example.com/shop/backend:1.2
              weft export --tag registry.example.com/shop:%image_safe_slug%-1.2
              weft export backend --tag r.example.com/b:1 --tag r.example.com/b:latest
              weft export backend --output oci:/tmp/backend
              weft export backend worker --output docker-archive:shop.tar
              weft export --output type=local,dest=/tmp/files/%image%
              weft export backend --tag r.example.com/b:1 --add-label team=harbour
            """)

    @Argument(
        help: ArgumentHelp("Names or patterns of images to export (default: all final images).", valueName: "image"),
        completion: Completions.images)
    var images: [String] = []

    @OptionGroup(title: "Exporting") var target: TargetFlags
    @OptionGroup(title: "Building") var build: BuildFlags
    @OptionGroup(title: "Building") var report: ReportFlags
    @OptionGroup(title: "Building") var network: NetworkFlags
    @OptionGroup(title: "Final images") var finals: FinalRepoFlags
    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    /// Beside those of every building command.
    static let ownEnvironment: [EnvironmentFlag] =
        [
            EnvironmentFlag("--tag", .text), EnvironmentFlag("--add-label", .list, "WERF_EXPORT_ADD_LABEL"),
            EnvironmentFlag("--add-label-separator", .text, "WERF_EXPORT_ADD_LABEL_SEPARATOR"),
        ] + ReportFlags.environment

    func run() async throws {
        let targets = try ExportTarget.all(tags: target.tag, outputs: target.output)
        let labels = try Self.labels(target.addLabel, separator: target.addLabelSeparator)
        let reportPath = try report.path(build)
        let console = try Console(log)
        let outputs = [reportPath?.path] + targets.flatMap(\.outputs)
        let opened = try OpenedProject.open(project.options.writing(outputs), store: repo.options)
        defer { opened.recordOutputs() }
        let selected = try opened.project.select(images, finalOnly: images.isEmpty || build.finalImagesOnly == true)
            .chosen
        guard !selected.isEmpty else { throw UsageError("no final images in \(opened.project.configPath)") }
        // Without names, the report of a build of some images is enough, as in werf.
        let reported = try report.entries(at: reportPath, requiring: images.isEmpty ? [] : selected)
        let names = selected.filter { reported?.map(\.name).contains($0) ?? true }
        if let reportPath {
            guard !names.isEmpty else {
                throw UsageError("the build report \(reportPath.path) has no final image of this project")
            }
            for name in selected where !names.contains(name) {
                console.show(.warning(ReportFlags.absence(of: name, from: reportPath)))
            }
        }
        let chosen = names.compactMap(opened.project.image(named:))
        for warning in try ExportTarget.prepare(targets, for: chosen, project: opened.project.name) {
            console.show(.warning(warning))
        }
        let environment = try BuildEnvironment(
            repo.options, network: network.backendNetwork, allowing: network.allow,
            compression: build.compressionOptions
        ) { console.show($0) }
        do {
            let session = BuildSession(opened: opened, environment: environment, flags: try build.options())
            let dates = try session.sourceDates(of: names)
            let export: @Sendable ([ImageRecord], LayerFetcher) async throws -> [String] = { records, fetcher in
                let job = try ExportJob(names, among: records, dates: dates, labels: labels, in: session, from: fetcher)
                var summary: [String] = []
                for target in targets { summary += try await job.write(to: target) }
                return summary
            }
            let summary: [String]
            var built: BuildResult<[String]>?
            if let reported {
                // A source date also applies to the layers of a base that the project built.
                let needed = reported.filter { !dates.isEmpty || names.contains($0.name) }
                summary = try await ReportedBuild(needed).take(in: session, then: export)
            } else {
                let result = try await session.build(names, copyingTo: finals.finalRepo, then: export)
                summary = try result.value()
                built = result
            }
            console.end()
            await environment.close()
            if let reportPath, let built {
                try ReportFile.write(
                    built.records, to: reportPath, statistics: build.statistics(of: console, built.outcome))
            }
            if !log.logQuiet { for line in summary { Output.line(line) } }
        } catch {
            await console.end(failure: "\(error)", closing: environment)
            throw ExitCode(1)
        }
    }

    static func labels(_ texts: [String], separator: String? = nil) throws -> [String: String] {
        var labels: [String: String] = [:]
        for text in texts.flatMap({ $0.split(separator: separator ?? "\n").map(String.init) }) {
            let pair = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard pair.count == 2, !pair[0].isEmpty else {
                throw UsageError("--add-label=\(text): expected NAME=VALUE")
            }
            labels[String(pair[0])] = String(pair[1])
        }
        return labels
    }
}

/// Where images go, and what is added to them.
struct TargetFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp("Name to push to, with placeholders like %image%; may be repeated.", valueName: "repo:tag"))
    var tag: [String] = []

    @Option(
        help: ArgumentHelp(
            "An OCI layout (oci:DIR[:NAME]), a tar for docker load (docker-archive:FILE[:REF]), or type=TYPE,... as in "
                + "weft docker build; may be repeated.",
            valueName: "place"))
    var output: [String] = []

    @Option(help: ArgumentHelp("Label to add; may be repeated.", valueName: "name=value"))
    var addLabel: [String] = []

    @Option(
        help: ArgumentHelp("What separates several labels in one --add-label (default: a newline).", valueName: "text"))
    var addLabelSeparator: String?
}
