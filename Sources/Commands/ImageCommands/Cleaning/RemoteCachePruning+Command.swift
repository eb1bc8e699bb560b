// Joins the flags of `weft cache prune` to a registry and its way of deleting.
package import CommandOptions
import FoundationEssentials
import Registry
package import RegistryCleanup
package import RemoteCaching

extension RemoteCachePruning {
    package static func run(_ flags: RepoOptions, vendor: VendorOptions, _ limits: RemoteCacheLimits, isDryRun: Bool)
        async throws -> PrunePlan
    {
        let repos = try CleanupRepos(flags, finalRepo: nil)
        let configuration = RegistryConfiguration.ofCleanup(flags, vendor)
        let client = RegistryClient(configuration)
        let result: Result<PrunePlan, any Error>
        do {
            let deleters = try VendorDeleters(
                repos, primary: vendor, final: vendor, client: client, configuration: configuration,
                environment: ProcessInfo.processInfo.environment)
            if !isDryRun { try await deleters.authenticate() }
            result = .success(
                try await RemoteCachePruning(repos.primary, client: client).run(
                    limits, deleter: isDryRun ? nil : deleters))
        } catch { result = .failure(error) }
        try? await client.shutdown()
        return try result.get()
    }
}
