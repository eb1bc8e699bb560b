// Connects one build to the mesh: its nodes become workers, and the build fetches layers from them.
import BlobExchange
import BlobStore
import BuildInputs
import CommandOptions
import CommandSupport
import Digests
import Executor
import Fetching
import FoundationEssentials
import Images
import LedgerRPC
import Ledgers
import Locks
import Logging
import MeshAccess
import MeshProtocol
import NodeState
import PeerConnections
import Publishing
import RPC
import Registry
import RemoteExecution
import Reports
import Sandbox
import Scheduling
import Settings
import Solver
import Stages
import SystemPackage
import Tasks

struct MeshBuild {
    let client: MeshClient
    let nodes: MeshNodes
    let workers: BuildNodes
    let layers: PeerLayers
    let uploads: MeshUploads
    let remoteCache: MeshCacheReader
    let environment: BuildEnvironment
    let tenant: Tenant
    /// With only its owner, class, scope and ID.
    let summary: BuildSummary

    /// Of the build, as nodes know it.
    var name: String { summary.id }

    /// The factor by which the build polls less often, so that a server's many builds cost about as much as 16.
    var slowdown: Int { max(nodes.buildCount / 16, 1) }

    init(_ connection: MeshConnection, _ environment: BuildEnvironment) {
        let client = connection.client
        let nodes = connection.nodes
        let logger = environment.host.logger
        self.client = client
        self.environment = environment
        tenant = environment.tenant ?? Tenant(client.own, through: client.own, in: client.settings.buildClass)
        var summary = BuildSummary(
            owner: client.links.system.name, buildClass: client.settings.buildClass, nonce: UUID().uuidString)
        summary.scope = tenant.scope
        summary.tenant = tenant.repository
        self.summary = summary
        self.nodes = nodes
        workers = BuildNodes(nodes, build: summary.id, groups: environment.attribution?.slotGroups ?? [])
        layers = PeerLayers(
            store: environment.store, links: client.links, threads: environment.threads, nodes: { nodes.holders },
            beliefs: RemoteLocator(client.links) { nodes.holders }, distrust: PeerPenalties(logger: logger),
            isOfClient: true, logger: logger)
        uploads = MeshUploads(
            layers, buildClass: client.settings.buildClass, tokenRegistries: client.settings.tokenRegistries)
        remoteCache = MeshCacheReader(
            nodes, links: client.links, peers: layers, partition: tenant.home.name, verdicts: client.verdicts
        )
    }

    /// The nodes of a build: this process, which publishes and, where the config says so or nobody else is there, builds
    /// too; and those of the mesh that answer.
    func join(
        _ own: any WorkerLink, slots: Int, transfers: Int, _ caches: BuildCaches, _ inputs: InputTable,
        hasStapel: Bool, isDryRun: Bool
    ) throws -> Coordinator.Nodes {
        let fetcher = caches.fetcher
        let own = environment.sharing(own, on: "") { [layers] layer, holder in
            layers.note([holder], have: layer.diffID)
            try await fetcher.bring([layer]) { _ in }
        }
        var build = remoteBuild(fetcher, inputs)
        build.imports = caches.importedSteps
        let (work, ownSlots) =
            environment.obstacle == nil ? (workHere, min(slots, client.settings.slots)) : (.never, 0)
        let capabilities = hasStapel ? Capabilities.ofHost.union(.client) : .client
        let platforms = HostPlatforms.detect()
        let here = NodeArrival(
            id: BuildMachine.ownNode, name: "",
            capacity: .init(run: ownSlots, transfer: transfers, capabilities: capabilities.rawValue),
            worker: NotingWorker(worker: own, note: note, hasSteps: environment.tenant == nil),
            platforms: client.settings.emulates ? platforms : platforms.withoutEmulation)
        // Beside nodes it keeps its slots only for steps that cannot run on one: some Stapel stages, and those that got
        // the default SSH agent because the build began alone.
        var standby = here
        if hasStapel || nodes.outage != nil {
            standby.capacity.isStandby = true
            standby.capacity.fallbackCapabilities = Capabilities.client.rawValue
        } else {
            standby.capacity.run = 0
        }
        workers.whenAlone(work == .auto ? (alone: here, withOthers: standby) : nil)
        let arrivals = workers.start { [build, environment, layers, note = self.note] node in
            let remote = RemoteWorker(build, at: node.address)
            return environment.sharing(NotingWorker(worker: remote, note: note), on: node.name) { layer, holder in
                layers.note([holder], have: layer.diffID)
                try await remote.provide(layer, from: holder)
            }
        }
        try checkOutage(isDryRun: isDryRun)
        let first = workers.own ?? (work == .always ? here : standby)
        var all = Coordinator.Nodes([first] + arrivals, changes: workers.changes) { try await Task.sleep(for: $0) }
        all.noteDemand = workers.note
        all.workerWait = workerWait
        return all
    }

    func remoteBuild(_ fetcher: LayerFetcher, _ inputs: InputTable) -> RemoteWorker.Build {
        var build = RemoteWorker.Build(
            name: name, links: client.links, fetcher: fetcher, shipment: { try await inputs.shipment(for: $0) },
            store: environment.store, threads: environment.threads,
            nodeName: { [nodes] in nodes.name(of: $0) }, newName: { UUID().uuidString.lowercased() },
            partition: tenant.home.name, verdicts: client.verdicts,
            sshExchange: { try inputs.forwardedExchange($0) })
        build.signedSteps = environment.siblings?.signedSteps
        build.remoteCache = remoteCache
        build.groups = workers.groups
        build.caller = environment.tenant?.actor ?? ""
        return build
    }

    /// Afterwards, one round trip ends the record and tells the mesh what later builds can use.
    func run(
        _ recording: BuildRecording?, sharing summaries: MeshSummaries?, _ durations: MeshDurations?,
        _ build: () async throws -> BuildOutcome
    ) async throws -> BuildOutcome {
        @Sendable func share(_ outcome: BuildOutcome) async {
            guard !environment.signals.isStopped else { return }
            async let added: Void? = durations?.add(outcome.durations)
            await summaries?.share()
            await added
        }
        func explained() async throws -> BuildOutcome {
            var outcome: BuildOutcome
            do { outcome = try await build() } catch {
                throw environment.signals.reason.map { UsageError($0) } ?? error
            }
            if outcome.failure != nil, let reason = environment.signals.reason { outcome.failure = reason }
            return outcome
        }
        if let recording { return try await recording.run(explained, whileFlushing: share) }
        let outcome = try await explained()
        await share(outcome)
        return outcome
    }

    /// What this host remembers of the mesh's ledger.
    var ledgerFolder: FilePath { environment.store.root.appending("ledgers").appending(client.mesh) }

    /// The mesh's ledger of `repo`; nil where the mesh has none. When no node says whether it has one, it has one if it had:
    /// this host remembers the epoch, or the repo does.
    func ledger(of repo: RepositoryName) async throws -> LinkLedger? {
        let voters = LedgerVoters(client.links, join: client.join)
        let memory = EpochFile(folder: ledgerFolder)
        let known = try memory.read()
        func isMarked() async throws -> Bool {
            RegistryRepo.hasLedger(try await environment.client.tagsOrNone(of: repo))
        }
        switch try await voters.find() {
        case .voters: break
        // A node that has just begun says so, too, until it has heard of the voters.
        case .none: guard known != nil, try await isMarked() else { return nil }
        case .silence: if known == nil, try await !isMarked() { return nil }
        }
        return LinkLedger(
            voters, repo: repo.description, buildClass: client.settings.buildClass, epoch: known ?? "",
            learned: { try memory.write($0) })
    }

    /// Says what would keep the build from publishing now. Nobody waits for it, and no patience begins with it.
    func look(at ledger: LinkLedger?) async {
        do {
            try await ledger?.requireReady()
        } catch LedgerError.refused(let reason) {
            environment.report(
                .warning(
                    "cannot publish: \(reason). Stages already in the repo are reused. To keep missing stages on this "
                        + "host instead, replace --repo with --secondary-repo=\(environment.flags.repo)"))
        } catch {
            guard !Task.isCancelled else { return }
            environment.report(.warning("cannot publish right now; the build continues: \(error)"))
        }
    }

    func patient(_ ledger: LinkLedger, limit: Duration) -> any Ledger {
        let report = environment.report
        return RetryingLedger(ledger, limit: limit, clock: ContinuousClock()) { news in
            switch news {
            case .waits(let reason, let limit):
                report(
                    .warning(
                        "publishing waits up to \(limit.components.seconds) s for the ledger (--publish-timeout); the "
                            + "build continues: \(reason)"))
            case .goesOn(let time):
                report(.warning("publishing resumed: the ledger is available again after \(time.components.seconds) s"))
            }
        }
    }

    func summaries(_ ledger: LinkLedger) throws -> MeshSummaries {
        let images = RegistryImages(
            client: environment.client, repository: try environment.repos.repository(), store: environment.store)
        return MeshSummaries(
            ledger, images: images, name: environment.flags.repo, isLockNamed: environment.repos.lockPlace.isNamed,
            report: environment.report)
    }

    /// Milliseconds by which this host's clock is off each node's, by node.
    @Sendable func clockOffsets() -> [String: Int64] { client.links.clockOffsets(now: Clock.milliseconds) }

    /// Throws where the mesh serves none, before anything is built. Voters that are silent may answer in time.
    func requireLocks() async throws {
        do { _ = try await lockServers() } catch is LedgerError {}
    }

    /// Where voters serve locks: those that answer.
    @Sendable func lockServers() async throws -> [String] {
        let voters = try await LedgerVoters(client.links, join: client.join).list()
        return try await Self.lockServers(voters) { await client.card(at: $0) }
    }

    /// A voter that has no address yet, since the node that named it has just started, is one that does not answer.
    static func lockServers(
        _ voters: [LedgerVoter], card: @escaping @Sendable (PeerAddress) async -> NodeInfo?
    ) async throws -> [String] {
        let cards = try await mapBounded(voters, atOnce: LedgerLimits.votersMax) { voter -> NodeInfo? in
            guard let place = PeerAddress(voter.address) else { return nil }
            return await card(place)
        }
        let addresses = cards.compactMap { $0?.locksAddress }.filter { !$0.isEmpty }
        guard !addresses.isEmpty || cards.contains(nil) else {
            throw LockError(
                "the mesh has no lock server: set `locks.listen` in the configs of all voters, or pass another address "
                    + "to --synchronization")
        }
        return addresses.map { "http://" + $0 }
    }

    /// Where layers are that this process may have to fetch.
    @Sendable func note(_ holders: [BlobDigest: [Scheduler.NodeID]]) {
        for (diffID, numbers) in holders { layers.note(numbers.compactMap { nodes.name(of: $0.raw) }, have: diffID) }
    }
}
