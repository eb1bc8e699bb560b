// Takes the images of a build report in place of a build (RunAndExport.md#from-a-build-report).
import CommandSupport
package import Fetching
import Images
import ProjectLoading
import Projects
import Publishing
package import Reports
import Tasks

package struct ReportedBuild: Sendable {
    private let entries: [BuildReportEntry]

    /// Images whose documents are fetched at once.
    private static let reportedAtOnce = 8

    package init(_ entries: [BuildReportEntry]) { self.entries = entries }

    /// Hands the records of the entries to `use`. It builds nothing, and writes to no repo.
    package func take<Value: Sendable>(
        in session: BuildSession,
        then use: @escaping @Sendable ([ImageRecord], LayerFetcher) async throws -> Value
    ) async throws -> Value {
        let project = session.opened.project
        let environment = session.environment
        return try await environment.signals.cancelling {
            let repos = environment.repos
            let local = repos.localImages(of: project.name)
            let records = try await mapBounded(entries, atOnce: Self.reportedAtOnce) { entry in
                do {
                    return try await repos.reported.add(entry, client: repos.client, local: local, store: repos.store)
                } catch  where !(error is CancellationError) {
                    throw UsageError(
                        "can't use the image \(PrintableText.quoted(entry.reference)) of the build report: \(error)")
                }
            }
            return try await use(records, environment.fetcher(project))
        }
    }
}
