// Builds for a command whose own result goes to standard output.
import ArgumentParser
import BuildDriver
import CommandOptions
import ProjectLoading
import Reports

extension BuildFlags {
    /// Returns the records of the images. The log and any error go to standard error.
    func records(
        of opened: OpenedProject, _ repo: RepoOptions, _ network: NetworkFlags, _ log: LogFlags,
        savingTo report: BuildReportPath?, finalImages: [String]? = nil, copyingTo finalRepo: String? = nil,
        tagging tags: [String] = []
    ) async throws -> [ImageRecord] {
        let console = try Console(log, isResult: false)
        let environment = try BuildEnvironment(
            repo, network: network.backendNetwork, allowing: network.allow, compression: compressionOptions
        ) { console.show($0) }
        var flags = try options()
        if finalImages != nil { flags.finalImagesOnly = true }
        let result: BuildResult<Void>
        do {
            result = try await BuildSession(opened: opened, environment: environment, flags: flags)
                .build(finalImages ?? [], copyingTo: finalRepo, tagging: tags) { _, _ in }
            try result.value()
            console.end()
            await environment.close()
        } catch {
            await console.end(failure: "\(error)", closing: environment)
            throw ExitCode(1)
        }
        if let report {
            try ReportFile.write(result.records, to: report, statistics: statistics(of: console, result.outcome))
        }
        return result.records
    }
}
