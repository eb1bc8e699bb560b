// Opens the managed images of a project's repo for `weft managed-images`.
package import CommandOptions
import CommandSupport
import FoundationEssentials
package import ProjectLoading
import Projects
import Publishing
import Registry
package import RegistryCleanup
import Sandbox

extension ManagedImages {
    package static func open(
        _ opened: OpenedProject, _ flags: RepoOptions, vendor: VendorOptions,
        _ body: (ManagedImages) async throws -> Void
    ) async throws {
        var repos = try CleanupRepos(flags, finalRepo: nil)
        repos.caches = []
        let configuration = RegistryConfiguration.ofCleanup(flags, vendor)
        let client = RegistryClient(configuration)
        let deleter = try VendorDeleters(
            repos, primary: vendor, final: vendor, client: client, configuration: configuration,
            environment: ProcessInfo.processInfo.environment)
        let primary = MarkerImages(
            client: client, repository: repos.primary, project: opened.project.name,
            platform: HostPlatforms.host, now: Clock.milliseconds)
        do {
            try await body(ManagedImages(MetaRepo(repos.service, of: primary), deleter: deleter))
            try? await client.shutdown()
        } catch {
            try? await client.shutdown()
            throw error
        }
    }
}
