// Ties images to the project's commit, so that a cleanup keeps them.
package import CommandOptions
import CommandSupport
import FoundationEssentials
import Images
import Projects
package import Publishing
package import Registry
import Sandbox
import Stages

extension OpenedProject {
    /// Nil with `cleanup.disable`.
    package func cleanupTags() throws -> CleanupTags? {
        let commits = [commit, try git?.mappingCommit().merge?.from].compactMap { $0 }
        let keepsCommits = git?.isDevelopment == false && !project.meta.gitHistoryBasedCleanupDisabled
        return project.meta.cleanupDisabled ? nil : CleanupTags(commits: keepsCommits ? commits : [])
    }

    /// In `--repo`, or else in the repos that the report names. Needs no store.
    package func protect(
        _ images: [ReportedImage], _ flags: RepoOptions, _ configuration: RegistryConfiguration,
        warn: @escaping @Sendable (String) -> Void
    ) async throws {
        guard !images.isEmpty, let cleanup = try cleanupTags() else { return }
        let client = RegistryClient(configuration.withShortRetries)
        var failure: (any Error)?
        do {
            let isNamed = flags.repo != ":local"
            let groups = Dictionary(grouping: images) { isNamed ? flags.repo : $0.repository.description }
            for (name, images) in groups.sorted(by: { $0.key < $1.key }) {
                var flags = flags
                flags.repo = name
                let markers = MarkerImages(
                    client: client, repository: try flags.repository(), project: project.name,
                    platform: HostPlatforms.host, now: Clock.milliseconds)
                let meta = MetaRepo(try flags.metaRepository(warn: warn), of: markers)
                for repository in [markers.repository, meta.repository] { client.expectPush(to: repository) }
                try await ReportProtection(
                    meta, cleanup: cleanup, nonce: { UUID().uuidString.lowercased() }, warn: warn
                )
                .protect(images, isPrimary: isNamed)
            }
        } catch { failure = error }
        try? await client.shutdown()
        if let failure { throw failure }
    }
}

extension RegistryConfiguration {
    /// A job that deploys from a report may have no route to the registry.
    fileprivate var withShortRetries: RegistryConfiguration {
        var configuration = self
        configuration.bounds.attemptsMax = 2
        configuration.bounds.retryWaitMax = .seconds(10)
        configuration.timeouts.connect = .seconds(5)
        configuration.timeouts.idle = .seconds(20)
        return configuration
    }
}
