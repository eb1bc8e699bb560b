// Prints what a cleanup keeps and deletes, and writes its report.
import CommandSupport
import Glibc
import Images
import Linux
import RegistryCleanup
import SystemPackage

struct CleanupOutput: Sendable {
    /// Nil without --save-cleanup-report.
    let reportPath: String?
    private let command: String
    private let isDryRun: Bool
    private let isQuiet: Bool
    private let repo: String
    private let finalRepo: String?

    /// Throws if the report could not be written: afterwards it would be the only record of what went.
    init(command: String, _ flags: DeletingFlags, _ log: LogFlags, repo: String, finalRepo: String?) throws {
        self.command = command
        self.repo = repo
        self.finalRepo = finalRepo
        isDryRun = flags.dryRun
        isQuiet = log.logQuiet
        reportPath = flags.saveCleanupReport ? try Self.writablePath(flags.cleanupReportPath) : nil
    }

    private static func writablePath(_ written: String) throws -> String {
        let ending = FilePath(written).extension?.lowercased()
        guard ending == nil || ending == "json" else {
            throw UsageError("--cleanup-report-path=\(written): the extension must be .json, or there must be none")
        }
        let path = ending == nil ? written + ".json" : written
        if let directory = try? FileDescriptor.open(FilePath(path), .readOnly, options: .directory) {
            try? directory.close()
            throw UsageError("can't write the cleanup report \(path): it is a directory")
        }
        let probe = path + ".\(getpid()).tmp"
        do { try AtomicFile.writeReadableByAll([], to: FilePath(probe)) } catch {
            throw UsageError("can't write the cleanup report \(path): \(error.reason)")
        }
        unsafe unlink(probe)
        return path
    }

    /// A reader that went away does not stop the deletions.
    private func print(_ lines: [String]) {
        if !isQuiet { _ = try? FileDescriptor.standardOutput.writeAll(lines.map { $0 + "\n" }.joined().utf8) }
    }

    @Sendable func show(_ deletion: Deletion) { print(lines(deletion)) }

    private func lines(_ deletion: Deletion) -> [String] {
        let names = deletion.tags.isEmpty ? ["@\(deletion.digest)"] : deletion.tags.map { ":" + $0 }
        return names.map { "\(isDryRun ? "Would delete" : "Deleted") \(deletion.repository)\($0)" }
    }

    /// Throws if a deletion failed.
    func finish(_ outcome: CleanupRun.Outcome) throws {
        let report = CleanupReport(outcome, command: command, isDryRun: isDryRun, repo: repo, finalRepo: finalRepo)
        if isDryRun { print(outcome.deleted.flatMap(lines)) }
        print(
            report.kept.compactMap { item in
                guard let reason = item.reason else { return nil }
                let name = "\(item.kind == .finalStage ? finalRepo ?? repo : repo):\(item.tag)"
                return "Kept \(name): \(reason.rule)" + (reason.detail.isEmpty ? "" : " (\(reason.detail))")
            })
        let stages = report.deleted.count { [.stage, .finalStage, .rejectedStage].contains($0.kind) }
        let others = outcome.deleted.reduce(0) { $0 + $1.tags.count } - stages
        let verb = isDryRun ? "to delete" : "deleted"
        print([
            "Stages: \(report.kept.count { $0.reason != nil }) kept, \(stages) \(verb). Other tags: \(others) \(verb)."
        ])
        var reported: Set<String> = []
        for failure in outcome.failures.map({ "\($0)" }) where reported.insert(failure).inserted {
            Failure.print(failure)
        }
        if let reportPath {
            do { try AtomicFile.writeReadableByAll(Array(report.json.utf8), to: FilePath(reportPath)) } catch {
                throw UsageError("can't write the cleanup report \(reportPath): \(error.reason)")
            }
        }
        guard !outcome.failures.isEmpty else { return }
        let planned = outcome.plan.batches.joined().count
        let advice =
            command == "cleanup" && outcome.hasRejections ? ". Put tags that the registry protects in --keep-list" : ""
        throw UsageError(
            "\(command) is incomplete: \(planned - outcome.deleted.count) of \(planned) manifests were not deleted; the "
                + "next run tries them again\(advice)")
    }
}
