// Gives each repo of a cleanup the deleter of its registry.
package import Images
package import Registry

package struct VendorDeleters: ManifestDeleter {
    private var deleters: [RepositoryName: any ManifestDeleter] = [:]
    private let repositories: [RepositoryName]

    /// Makes no request. A repo without options of its own takes those of a repo on the same host.
    package init(
        _ repos: CleanupRepos, primary: VendorOptions, final: VendorOptions, client: RegistryClient,
        configuration: RegistryConfiguration, environment: [String: String]
    ) throws {
        repositories = repos.all
        // An unknown name is an error even in a run without a final repo.
        _ = try final.vendor(of: repos.primary)
        for repository in repos.all {
            let options =
                if repository == repos.primary {
                    primary
                } else if repository == repos.final, !final.isEmpty {
                    final
                } else if repository.registry == repos.primary.registry {
                    primary
                } else if repository.registry == repos.final?.registry {
                    final
                } else {
                    primary.forOtherHosts
                }
            let vendor = try options.vendor(of: repository)
            func api(_ standard: String?) throws -> VendorAPI {
                VendorAPI(
                    vendor, try options.api(of: vendor, for: repository, standard: standard), client, configuration)
            }
            switch vendor {
            case .default, .acr, .gcr, .gitlab, .harbor, .quay:
                deleters[repository] = DistributionDeleter(client, vendor: vendor)
            case .dockerhub: deleters[repository] = DockerHubDeleter(try api("https://hub.docker.com"), options)
            case .github: deleters[repository] = GitHubDeleter(try api("https://api.github.com"), options)
            case .ecr:
                let host = ECRHost(RegistryVendor.host(of: repository))
                deleters[repository] = ECRDeleter(try api(host?.api), host, environment: environment)
            }
        }
    }

    /// Before a run writes anything that it would have to delete again.
    package func authenticate() async throws {
        for repository in repositories {
            try await (deleters[repository] as? any VendorDeleter)?.authenticate(for: repository)
        }
    }

    package func prepare(_ repository: RepositoryName) async throws {
        try await deleter(repository).prepare(repository)
    }

    package func delete(_ deletion: Deletion) async throws { try await deleter(deletion.repository).delete(deletion) }

    private func deleter(_ repository: RepositoryName) throws -> any ManifestDeleter {
        guard let deleter = deleters[repository] else { throw CleanupError("\(repository) is not a repo of this run") }
        return deleter
    }
}
