// Writes the build report where the user asked for it.
import CommandSupport
import FoundationEssentials
import Linux
import Projects
import Reports
import SystemPackage

enum ReportFile {
    static func write(_ records: [ImageRecord], to path: BuildReportPath, statistics: BuildStatistics? = nil) throws {
        let environment = ProcessInfo.processInfo.environment
        let bytes =
            switch path.format {
            case .json:
                BuildReport.json(
                    records, version: Weft.version, statistics: statistics,
                    isInContainer: BooleanVariable.containerized.isOn(in: environment),
                    isByPlatform: BooleanVariable.reportByPlatform.isOn(in: environment))
            case .env: BuildReport.env(records)
            }
        do { try AtomicFile.writeReadableByAll(bytes, to: FilePath(path.path)) } catch {
            throw UsageError("can't write the build report \(path.path): \(error.reason)")
        }
        if path.format == .env {
            for collision in BuildReport.collisions(records) { Failure.note("Warning: \(collision)") }
        }
    }
}
