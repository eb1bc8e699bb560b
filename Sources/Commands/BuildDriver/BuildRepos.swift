// The repos of one build: its own with the locks and the ledger, and the secondary, cache and meta repos.
import BlobStore
import CommandOptions
import CommandSupport
import Fetching
import FoundationEssentials
import Images
import Ledgers
import ProjectLoading
package import Projects
import Publishing
import Registry
import Reports
import Sandbox
import Settings
import Stages
import SystemPackage

package struct BuildRepos: Sendable {
    let flags: RepoOptions
    let others: OtherRepos
    let lockPlace: LockPlace
    let client: RegistryClient
    let store: Store
    /// The build's `StorePartition`.
    let partition: String
    let report: @Sendable (BuildEvent) -> Void
    /// Empty unless a build report takes the place of the build.
    let reported = ReportedStages()

    /// Throws if the host's files forbid a push. The first token for each repo then includes the permission to push.
    func requirePushes() throws {
        for case let repository? in [try? RepositoryName(flags.repo), others.meta] {
            try client.requirePush(to: repository)
        }
        for repository in others.caches?.answering ?? [] { try others.caches?.client.requirePush(to: repository) }
    }

    var isLocal: Bool { flags.repo == ":local" }

    /// The repo's name as reports and dependencies have it.
    package func name(of project: Project) -> String { isLocal ? project.name : flags.repo }

    func repository() throws -> RepositoryName { try flags.repository() }

    func markers(of project: Project) throws -> MarkerImages {
        MarkerImages(
            client: client, repository: try repository(), project: project.name, platform: HostPlatforms.host,
            now: Clock.milliseconds)
    }

    func localImages(of project: String) -> LocalImages {
        LocalImages(store: store, project: project, partition: partition)
    }

    /// The name under which the store keeps what it remembers of the project's last build.
    package func memoryName(of project: Project) -> String { TagFolder.of(project: project.name, partition: partition) }

    func ownStages(_ project: Project) throws -> any OwnStages & PublishedLayers {
        let own: any OwnStages & PublishedLayers =
            isLocal
            ? localImages(of: project.name)
            : RegistryImages(client: client, repository: try repository(), store: store)
        return reported.preferred(to: own)
    }

    /// Nil without a registry.
    func earlyListing(for project: Project) throws -> EarlyListing? {
        project.hasRepo && !isLocal ? EarlyListing(client: client, repository: try repository()) : nil
    }

    /// Nil for a project without a repo.
    ///
    /// - Parameters:
    ///   - ledger: the mesh's; nil for this host's own.
    ///   - clockOffsets: of this host's clock from those of the mesh's nodes, in milliseconds.
    ///   - lockServers: where the mesh's voters serve locks.
    func repo(
        _ opened: OpenedProject, _ fetcher: LayerFetcher, listing: EarlyListing?, readsSecondaries: Bool,
        ledger: (any Ledger)? = nil,
        clockOffsets: @escaping @Sendable () -> [String: Int64] = { [:] },
        lockServers: @escaping @Sendable () async throws -> [String] = { [] }
    ) throws -> (any RejectingRepo)? {
        guard opened.project.hasRepo else { return nil }
        let own = try ownRepo(opened, fetcher, listing, ledger, clockOffsets, lockServers)
        return readsSecondaries ? others.beside(own, of: opened.project.name, self) : own
    }

    /// Copies what this build published and fetched to the cache repos.
    func fillCaches(until signals: StopSignals) async {
        guard let caches = others.caches, !isLocal, !signals.isStopped, let repository = try? repository() else {
            return
        }
        let images = RegistryImages(client: client, repository: repository, store: store)
        let filling = Task { [store] in await caches.fill(from: images, store) }
        signals.call { filling.cancel() }
        await filling.value
    }

    private func ownRepo(
        _ opened: OpenedProject, _ fetcher: LayerFetcher, _ listing: EarlyListing?, _ ledger: (any Ledger)?,
        _ clockOffsets: @escaping @Sendable () -> [String: Int64],
        _ lockServers: @escaping @Sendable () async throws -> [String]
    ) throws -> any AdoptingRepo {
        guard !isLocal else {
            return LocalRepo(
                store: store, project: opened.project.name, partition: partition, locks: try lockPlace.files(),
                fetcher: fetcher,
                platform: HostPlatforms.host, now: Clock.milliseconds, report: report)
        }
        let repository = try repository()
        var place = RegistryRepo.Place(
            client: client, repository: repository, name: flags.repo, project: opened.project.name, store: store,
            isSharedUnknown: !lockPlace.isNamed && ledger == nil, isLockNamed: lockPlace.isNamed,
            isOfThisHost: Endpoint(registry: repository.registry)?.isLoopback == true)
        place.earlyListing = listing
        let markers = try markers(of: opened.project)
        return RegistryRepo(
            place, locks: try lockPlace.locks(markers, voters: lockServers, ledger: ledger, report: report),
            ledger: try ledger ?? FileLedger(root: store.root, repo: RepoID(name: place.repository.description)),
            fetcher: fetcher, platform: HostPlatforms.host,
            cleanup: try opened.cleanupTags(),
            meta: MetaRepo(others.meta, of: markers),
            now: Clock.milliseconds, nodesClockOffsets: clockOffsets, nonce: { UUID().uuidString.lowercased() },
            report: report)
    }

    /// Base images. A dry run also finds the stages that a build would copy from secondary repos.
    func bases(of project: Project, isDryRun: Bool, check: BaseImages.Check?) throws -> BaseImages {
        guard project.hasRepo else { return BaseImages(registry: client, own: nil, check: check) }
        var own: any OwnStages = try ownStages(project)
        if isDryRun {
            let local = localImages(of: project.name)
            own = PlannedStages(
                own, named: name(of: project), in: try isLocal ? local.repository() : repository(),
                others.secondaries(of: project.name, self))
        }
        return BaseImages(registry: client, own: own, check: check)
    }
}
