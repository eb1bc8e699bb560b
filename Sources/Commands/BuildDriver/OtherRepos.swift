// The repos beside --repo: those whose stages are used, too, and those near this host that have layers.
import CommandOptions
import CommandSupport
import Digests
import Fetching
import Images
import MeshAccess
import Publishing
import Registry
import Reports
import Settings
import Stages
import TLS

/// Of the flags --secondary-repo, --cache-repo and --meta-repo, checked.
struct OtherRepos {
    private let secondaries: [RepositoryName]
    /// Nil without any.
    let caches: CacheRepos?
    let meta: RepositoryName?

    /// werf accepts it as a secondary repo, though it is the first one of every build with a registry.
    private static let local = ":local"

    init(
        _ flags: RepoOptions, _ configuration: RegistryConfiguration, report: @escaping @Sendable (BuildEvent) -> Void
    ) throws {
        if flags.repo == Self.local, flags.secondaryRepo.contains(Self.local) {
            report(.warning("--secondary-repo=\(Self.local) is the same as --repo and has no effect"))
        }
        meta = try flags.metaRepository { report(.warning($0)) }
        secondaries = try Self.names(
            flags.secondaryRepo.filter { $0 != Self.local }, "--secondary-repo", besides: flags.repo, report)
        let names = try Self.names(flags.cacheRepo, "--cache-repo", besides: flags.repo, report)
        caches =
            names.isEmpty
            ? nil : CacheRepos(names, client: RegistryClient(try Self.near(configuration, flags)), report: report)
    }

    /// A name that is the repo's own would only be asked twice.
    private static func names(
        _ written: [String], _ flag: String, besides repo: String, _ report: (BuildEvent) -> Void
    ) throws -> [RepositoryName] {
        let own = try? RepositoryName(repo)
        var names: [RepositoryName] = []
        for text in written {
            let name: RepositoryName
            do {
                name = try RepositoryName(text)
            } catch { throw UsageError("\(flag)=\(text): \(error)") }
            if name == own {
                report(.warning("\(flag)=\(text) is the same as --repo and has no effect"))
            } else if !names.contains(name) {
                names.append(name)
            }
        }
        return names
    }

    /// Who waits long for a cache has no use of it. Nodes of the client's mesh know it by its certificate.
    private static func near(
        _ configuration: RegistryConfiguration, _ flags: RepoOptions
    ) throws -> RegistryConfiguration {
        var configuration = configuration
        if let mesh = try SettingsFile.client(option: flags.mesh) {
            let read = try MeshFiles(mesh.tls).read()
            configuration.identity = try RegistryIdentity(
                certificates: read.identity.certificates, key: read.identity.key, authorities: read.authority)
        }
        configuration.timeouts.connect = .seconds(3)
        configuration.timeouts.idle = .seconds(20)
        configuration.timeouts.commit = .seconds(60)
        configuration.bounds.attemptsMax = 2
        configuration.bounds.retryWaitMax = .seconds(5)
        configuration.bounds.blobLossesInRowMax = 2
        return configuration
    }

    /// As in werf, `:local` is the first of them.
    func secondaries(of project: String, _ repos: BuildRepos) -> [SecondaryRepo] {
        let local: [SecondaryRepo] = repos.isLocal ? [] : [.local(repos.localImages(of: project))]
        return local + secondaries.map { SecondaryRepo($0, client: repos.client, store: repos.store) }
    }

    /// `repo`, with the stages of the secondary repos.
    func beside(_ repo: any AdoptingRepo, of project: String, _ repos: BuildRepos) -> any RejectingRepo {
        let others = secondaries(of: project, repos)
        guard !others.isEmpty else { return repo }
        return RepoWithSecondaries(repo, others, report: repos.report)
    }
}
