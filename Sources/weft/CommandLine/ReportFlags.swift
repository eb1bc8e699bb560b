// The flag by which `run` and `export` take their images from a build report.
import ArgumentParser
import CommandSupport
import HelmValues
import Reports
import WerfFlags

struct ReportFlags: ParsableArguments {
    @Flag(help: "Build nothing: take the images from the report at --build-report-path.")
    var useBuildReport = false

    static let environment = [EnvironmentFlag("--use-build-report", .isSet)]

    /// The report that the command reads or writes; nil for neither.
    func path(_ build: BuildFlags) throws -> BuildReportPath? {
        try useBuildReport || build.saveBuildReport ? BuildReportPath(build.buildReportPath) : nil
    }

    /// Returns nil without the flag. Throws unless the report has each of `names`.
    func entries(at path: BuildReportPath?, requiring names: [String]) throws -> [BuildReportEntry]? {
        guard useBuildReport, let path else { return nil }
        let entries = try ReportedImages.entries(at: path)
        guard let name = names.first(where: { !entries.map(\.name).contains($0) }) else { return entries }
        throw UsageError(Self.absence(of: name, from: path) + ": build it with --save-build-report")
    }

    static func absence(of name: String, from path: BuildReportPath) -> String {
        "the image \(name.isEmpty ? "~" : name) is not in the build report \(path.path)"
    }
}
