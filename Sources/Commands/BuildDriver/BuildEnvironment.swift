// The parts of this node that commands join: store, registry client, repo, runner, coordinator.
import BlobExchange
package import BlobStore
package import CommandSupport
import Digests
package import Executor
package import Fetching
import FoundationEssentials
import Images
import Layers
import Ledgers
package import Linux
package import Logging
package import Projects
package import Publishing
package import Registry
package import Reports
import Sandbox
import Scheduling
import Settings
import Stages
import SystemPackage
import Tasks

/// Everything that a build on this node needs beside the project.
package struct NodeParts {
    package let store: Store
    package private(set) var client: RegistryClient
    private(set) var remotes: RemoteFiles
    package private(set) var flags: RepoOptions
    package let threads: BlockingThreads
    package private(set) var signals: StopSignals
    package let logger: Logger
    /// Why this host cannot run steps; nil when it can.
    private(set) var obstacle: String?
    let others: OtherRepos
    let lockPlace: LockPlace
    private let networks: BuildNetworks
    private let watchdog: StepWatchdog
    package let runtimes: RuntimeChoice
    /// Nil: each image's own.
    private(set) var backendNetwork: BackendNetwork?
    private let compression: CompressionSetting?
    private(set) var recordTap = RecordTap()
    /// Nil in a command's own build.
    private(set) var server: BuildServer?
    private let runners: NodeRunner.Shared
    private let layerGate = KeyedFlights<BlobDigest>()
    /// Shared by everything that reports.
    package private(set) var report: @Sendable (BuildEvent) -> Void

    static let platform = OpenedProject.hostPlatform

    /// - Parameters:
    ///   - network: --backend-network.
    ///   - isReadOnly: the command pushes nothing, so it never asks for the permission to.
    package init(
        _ flags: RepoOptions, network: String? = nil, compression: CompressionOptions = CompressionOptions(),
        isReadOnly: Bool = false, report: @escaping @Sendable (BuildEvent) -> Void
    ) throws {
        let report = recordTap.passing(to: report)
        self.compression = try compression.setting()
        lockPlace = try LockPlace(flags)
        backendNetwork = BackendNetwork(network, ProcessInfo.processInfo.environment)
        networks = BuildNetworks { report(.warning($0)) }
        self.flags = flags
        self.report = report
        signals = StopSignals()
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        self.logger = logger
        (store, obstacle) = try Self.openStore(flags, report)
        if obstacle == nil { try RuntimeState.makeDirectory() }
        try RuntimeState.reapDead(of: store, report)
        watchdog = StepWatchdog(stateRoot: RuntimeState.root(of: store.work.path))
        let preferred = ProcessInfo.processInfo.environment["WEFT_OCI_RUNTIME"]
        runtimes = RuntimeChoice(preferred: preferred, watchdog: watchdog) { report(.warning($0)) }
        // What may throw comes first: a client must be closed.
        var configuration = Self.registries(flags) { report(.warning($0)) }
        for mirror in flags.containerRegistryMirror where mirror.hasPrefix("http://") {
            report(
                .warning(
                    "--container-registry-mirror=\(mirror) is not used: the flag takes HTTPS mirrors only. Put it into "
                        + "`registry-mirrors` of /etc/docker/daemon.json"))
        }
        // Cache repos report their troubles themselves.
        let warn = exchange(&configuration.warn, with: { _ in })
        others = try OtherRepos(flags, configuration, report: report)
        configuration.warn = warn
        client = RegistryClient(configuration.withIdentity(ofMesh: flags.mesh))
        if !isReadOnly {
            if let repository = try? RepositoryName(flags.repo) { client.expectPush(to: repository) }
            if let repository = others.meta { client.expectPush(to: repository) }
            for repository in others.caches?.answering ?? [] { others.caches?.client.expectPush(to: repository) }
        }
        remotes = RemoteFiles(store: store, sharing: client)
        threads = BlockingThreads()
        runners = NodeRunner.Shared(store: store)
    }

    /// For one of a server's builds: with registry access, downloads and a stop of its own. Its client must be shut down.
    ///
    /// - Parameter isConfined: no step runs on this host, and no registry sees the server's certificate.
    func served(
        by server: BuildServer, credentials: any CredentialSource, isConfined: Bool, stop: StopSignals,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) -> NodeParts {
        var parts = self
        parts.server = server
        (parts.signals, parts.recordTap, parts.backendNetwork) = (stop, RecordTap(), nil)
        parts.report = parts.recordTap.passing(to: report)
        var configuration = Self.registries(flags) { [report = parts.report] in report(.warning($0)) }
        configuration.credentials = credentials
        parts.client = RegistryClient(isConfined ? configuration : configuration.withIdentity(ofMesh: flags.mesh))
        parts.remotes = RemoteFiles(store: store, sharing: parts.client)
        if isConfined {
            (parts.flags.requireMesh, parts.obstacle) = (true, "steps of callers over tcp:// run on nodes only")
        }
        networks.retry()
        return parts
    }

    private static func registries(_ flags: RepoOptions, warn: @escaping @Sendable (String) -> Void)
        -> RegistryConfiguration
    {
        var configuration = RegistryConfiguration.ofCommand(
            dockerConfig: flags.dockerConfig, allowsPlainHTTP: flags.insecureRegistry,
            skipsTLSVerification: flags.skipTlsVerifyRegistry, warn: warn)
        (configuration.dockerHubMirrors, configuration.warn) = (flags.containerRegistryMirror, warn)
        return configuration
    }

    package var ownStateRoot: String { RuntimeState.root(of: store.work.path) }

    /// For a build without a mesh.
    package func requireLocalExecution() throws { if let obstacle { throw LocalExecution.missingMesh(obstacle) } }

    var isLocal: Bool { flags.repo == ":local" }

    /// The repo's name as reports and dependencies have it.
    package func repoName(_ project: Project) -> String { isLocal ? project.name : flags.repo }

    func repository() throws -> RepositoryName { try flags.repository() }

    func markers(of project: Project) throws -> MarkerImages {
        MarkerImages(
            client: client, repository: try repository(), project: project.name, platform: Self.platform,
            now: Clock.milliseconds)
    }

    /// As in werf, WERF_HOME goes before --home-dir (Commands.md#files).
    package static func homeDirectory(_ written: String?, _ environment: [String: String]) -> String {
        if let home = environment["WERF_HOME"], !home.isEmpty { return home }
        return written ?? (environment["HOME"] ?? "/root") + "/.werf"
    }

    /// WERF_STAGED_DOCKERFILE_VERSION: whether a stage has a stage of its own for its base.
    static func isSecondVersion(_ environment: [String: String]) throws -> Bool {
        switch environment["WERF_STAGED_DOCKERFILE_VERSION"] ?? "" {
        case "", "v1": false
        case "v2": true
        case let other: throw UsageError("WERF_STAGED_DOCKERFILE_VERSION=\(other): must be v1 or v2")
        }
    }

    func ownStages(_ project: Project) throws -> any OwnStages & PublishedLayers {
        isLocal
            ? LocalImages(store: store, project: project.name)
            : RegistryImages(client: client, repository: try repository(), store: store)
    }

    func fetcher(
        _ project: Project, elsewhere: (any LayersElsewhere)? = nil, uploads: (any LayerUploads)? = nil
    ) throws -> LayerFetcher {
        var fetcher = LayerFetcher(
            store: store, registry: client, published: project.hasRepo ? try ownStages(project) : nil,
            elsewhere: elsewhere,
            caches: others.caches, uploads: uploads, syncsInBackground: true)
        (fetcher.compression, fetcher.gate) = (compression, layerGate)
        return fetcher
    }

    /// Copies images out of the repo.
    package func export(of project: Project, from fetcher: LayerFetcher) throws -> StageExport {
        StageExport(of: try ownStages(project), through: export(from: fetcher))
    }

    func export(from fetcher: LayerFetcher) -> ImageExport {
        ImageExport(store: store, client: client, fetcher: fetcher, report: report)
    }

    /// With the stages of secondary repos; nil for a project without a repo.
    ///
    /// - Parameters:
    ///   - ledger: the mesh's; nil for this host's own.
    ///   - clockOffsets: of this host's clock from those of the mesh's nodes, in milliseconds.
    ///   - lockServers: where the mesh's voters serve locks.
    func repo(
        _ opened: OpenedProject, _ fetcher: LayerFetcher, ledger: (any Ledger)? = nil,
        clockOffsets: @escaping @Sendable () -> [String: Int64] = { [:] },
        lockServers: @escaping @Sendable () async throws -> [String] = { [] }
    ) throws -> (any RejectingRepo)? {
        guard opened.project.hasRepo else { return nil }
        return others.beside(
            try ownRepo(opened, fetcher, ledger, clockOffsets, lockServers), of: opened.project.name, self)
    }

    /// What this build published and fetched is copied to the cache repos.
    func fillCaches() async {
        guard let caches = others.caches, !isLocal, !signals.isStopped, let repository = try? repository() else {
            return
        }
        let images = RegistryImages(client: client, repository: repository, store: store)
        let filling = Task { [store] in await caches.fill(from: images, store) }
        signals.call { filling.cancel() }
        await filling.value
    }

    private func ownRepo(
        _ opened: OpenedProject, _ fetcher: LayerFetcher, _ ledger: (any Ledger)?,
        _ clockOffsets: @escaping @Sendable () -> [String: Int64],
        _ lockServers: @escaping @Sendable () async throws -> [String]
    ) throws -> any AdoptingRepo {
        guard !isLocal else {
            return LocalRepo(
                store: store, project: opened.project.name, locks: try lockPlace.files(), fetcher: fetcher,
                platform: Self.platform, now: Clock.milliseconds, report: report)
        }
        let repository = try repository()
        let place = RegistryRepo.Place(
            client: client, repository: repository, name: flags.repo, project: opened.project.name, store: store,
            isSharedUnknown: !lockPlace.isNamed && ledger == nil, isLockNamed: lockPlace.isNamed,
            isOfThisHost: Endpoint(registry: repository.registry)?.isLoopback == true)
        let markers = try markers(of: opened.project)
        return RegistryRepo(
            place, locks: try lockPlace.locks(markers, voters: lockServers, ledger: ledger, report: report),
            ledger: try ledger ?? FileLedger(root: store.root, repo: RepoID(name: place.repository.description)),
            fetcher: fetcher, platform: Self.platform,
            cleanup: try opened.cleanupTags(),
            meta: MetaRepo(others.meta, of: markers),
            now: Clock.milliseconds, nodesClockOffsets: clockOffsets, nonce: { UUID().uuidString.lowercased() },
            report: report)
    }

    /// Base images. A dry run also finds the stages that a build would copy from secondary repos.
    func bases(of project: Project, isDryRun: Bool) throws -> BaseImages {
        guard project.hasRepo else { return BaseImages(registry: client, own: nil) }
        var own: any OwnStages = try ownStages(project)
        if isDryRun {
            let local = LocalImages(store: store, project: project.name)
            own = PlannedStages(
                own, named: repoName(project), in: try isLocal ? local.repository() : repository(),
                others.secondaries(of: project.name, self))
        }
        return BaseImages(registry: client, own: own)
    }

    /// Where names of contents that were computed before are kept.
    static func hashesFolder(_ store: FilePath) -> FilePath { store.appending("hashes") }

    func runner(_ inputs: any StageInputs, _ fetcher: LayerFetcher) -> NodeRunner {
        NodeRunner(
            store: store, fetcher: fetcher, runtimes: runtimes, inputs: inputs, threads: threads,
            stateRoot: ownStateRoot,
            policy: StepPolicy(network: .ownOrHost(networks), limits: StepLimits()), shared: runners)
    }

    package func close() async {
        await fillCaches()
        try? await client.shutdown()
        try? await others.caches?.client.shutdown()
        await networks.end()
        watchdog.stop()
        // Nothing of this process runs any more: what the runtime kept of it is empty.
        try? FileManager.default.removeItem(atPath: ownStateRoot)
        try? store.close()
    }
}
