// Opens the service tags of a project's repo, for `weft managed-images` and `weft meta-repo`.
package import CommandOptions
import CommandSupport
import FoundationEssentials
import GoCompat
import Images
package import ProjectLoading
import Projects
import Publishing
import Registry
package import RegistryCleanup
import Sandbox
import Tasks

package struct ServiceTagRepos {
    private let project: String
    private let flags: RepoOptions
    private let vendor: VendorOptions

    package init(_ opened: OpenedProject, _ flags: RepoOptions, vendor: VendorOptions) {
        project = opened.project.name
        self.flags = flags
        self.vendor = vendor
    }

    package func withManagedImages(_ body: (ManagedImages) async throws -> Void) async throws {
        try await open(try CleanupRepos(flags, finalRepo: nil)) { try await body(ManagedImages($0, deleter: $1)) }
    }

    /// - Parameter timeout: a duration of Go; 0 for none.
    package func migrate(from: String, to: String, removesSource: Bool, concurrency: Int, timeout: String) async throws
        -> MetaRepoMove.Outcome
    {
        func repository(_ flag: String, _ text: String) throws -> RepositoryName {
            do { return try RepositoryName(text) } catch { throw UsageError("\(flag)=\(text): \(error)") }
        }
        let repos = CleanupRepos(primary: try repository("--from", from), service: try repository("--to", to))
        guard repos.primary != repos.service else {
            throw UsageError("--from and --to are the same repo: name another one for the service tags")
        }
        guard let nanoseconds = GoDuration.read(timeout), nanoseconds >= 0 else {
            throw UsageError("--timeout=\(timeout): expected a duration such as 30m or 2h")
        }
        let late = UsageError("the migration took longer than --timeout=\(timeout): run it again to complete it")
        return try await open(repos, deletingOnlyInPrimary: true) { meta, deleter in
            let move = MetaRepoMove(meta, deleter: deleter, concurrency: concurrency)
            guard nanoseconds > 0 else { return try await move.migrate(removesSource: removesSource) }
            return try await Deadline.within(.nanoseconds(Int64(nanoseconds)), otherwise: late) {
                try await move.migrate(removesSource: removesSource)
            }
        }
    }

    /// Returns the meta repo that the deleted marker named, which may be empty; nil where there was no marker.
    package func detach() async throws -> String? {
        try await open(try CleanupRepos(flags, finalRepo: nil), deletingOnlyInPrimary: true) {
            try await MetaRepoMove($0, deleter: $1, concurrency: 1).detach().map { $0[MetaRepo.addressLabel] ?? "" }
        }
    }

    private func open<Value>(
        _ repos: CleanupRepos, deletingOnlyInPrimary: Bool = false,
        _ body: (MetaRepo, VendorDeleters) async throws -> Value
    ) async throws -> Value {
        let configuration = RegistryConfiguration.ofCleanup(flags, vendor)
        let client = RegistryClient(configuration)
        let deleter = try VendorDeleters(
            CleanupRepos(primary: repos.primary, service: deletingOnlyInPrimary ? nil : repos.service), primary: vendor,
            final: vendor, client: client, configuration: configuration,
            environment: ProcessInfo.processInfo.environment)
        let primary = MarkerImages(
            client: client, repository: repos.primary, project: project, platform: HostPlatforms.host,
            now: Clock.milliseconds)
        do {
            let value = try await body(MetaRepo(repos.service, of: primary), deleter)
            try? await client.shutdown()
            return value
        } catch {
            try? await client.shutdown()
            throw error
        }
    }
}
