// Whether a repo can be read with this host's credentials, and whether the clocks agree. Nothing is pushed.
import Gossip
import Images
package import Registry

package struct RepoCheck: Sendable {
    private let name: String
    private let configuration: RegistryConfiguration

    package init(repo: String, configuration: RegistryConfiguration) {
        name = repo
        self.configuration = configuration
    }

    func run() async -> [CheckResult] {
        let repository: RepositoryName
        do { repository = try RepositoryName(name) } catch {
            return [.failed("repo", "--repo=\(name): \(error)", fix: "write it as registry.example.com/project")]
        }
        let client = RegistryClient(configuration)
        let results = [await access(repository, client), await clock(repository, client)]
        try? await client.shutdown()
        return results
    }

    private func access(_ repository: RepositoryName, _ client: RegistryClient) async -> CheckResult {
        do {
            let count = try await client.tags(of: repository).count
            return .ok("repo", "\(repository) is readable and has \(count) \(count == 1 ? "tag" : "tags")")
        } catch let error as RegistryError where error.isNotFound {
            return .ok("repo", "\(repository.registry) answers; \(repository) does not exist yet")
        } catch let error as RegistryError where error.kind == .unauthorized || error.kind == .forbidden {
            return .failed(
                "repo", "\(error)",
                fix: "run `docker login \(repository.registry)` or `weft cr login \(repository.registry)`, "
                    + "or name the credentials with --docker-config")
        } catch {
            return .failed(
                "repo", "\(error)",
                fix: "check the address, HTTPS_PROXY and the CA certificates; for plain HTTP pass --insecure-registry")
        }
    }

    private func clock(_ repository: RepositoryName, _ client: RegistryClient) async -> CheckResult {
        guard let offset = try? await client.clockReading(of: repository)?.certainOffset else {
            return .skipped("clock", needs: "a Date header from the registry")
        }
        guard abs(offset) > Timing.clockOffsetMax else {
            return .ok("clock", "agrees with \(repository.registry)")
        }
        return .warning(
            "clock", "\(abs(offset) / 1_000) s \(offset > 0 ? "ahead of" : "behind") \(repository.registry)",
            fix: "run NTP on this host (apt-get install systemd-timesyncd) and on the registry's")
    }
}
