// Assembles the part of a node that answers RPCs and runs steps.
import BlobExchange
import BlobStore
import BuildRecords
import Claims
import CommandSupport
import Digests
import Executor
import Fetching
import FoundationEssentials
import Gossip
import Images
import LedgerRPC
import Ledgers
import Linux
import Logging
import MeshAccess
import MeshPolicy
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import Registry
import RemoteCaching
import RemoteExecution
import Settings
import Stages
import SystemPackage
import Transport
import VoterSupervisor

/// `NodeExecution` owns a node's `NodeHost`, with its runner, and the exchanges of cache mounts and refreshes. A drain
/// that was in force before the start is restored before the first RPC can arrive.
struct NodeExecution {
    let host: NodeHost
    let caches: CacheMountExchange
    let refreshes: RefreshExchange
    /// This reference keeps the actor alive: the system holds its actors weakly.
    let desk: NodeService

    init(
        _ settings: NodeSettings, _ facts: NodeHost.Facts, store: Store, threads: BlockingThreads, trust: NodeTrust,
        peering: NodePeering, transfers: NodeTransfers, bounds: StepBounds, ledger: NodeLedger, logger: Logger
    ) {
        let view = peering.view
        let fetcher = CacheMountFetcher(links: peering.links, logger: logger) { view.nearest }
        let log = RefreshLog(at: store.root.appending("refreshes"))
        refreshes = RefreshExchange(log, links: peering.links, threads: threads) { view.neighbors }
        let mounts = HostCacheMounts(store: store, peers: fetcher, witness: trust.verdicts, refreshes: log)
        var runner = Self.runner(store, transfers.bases, threads, transfers.layers, mounts, trust.verdicts, logger)
        var surroundings = Self.surroundings(
            settings, view, peering.gossip, trust, bounds, peering.claims, ledger, peering.refusals, store)
        surroundings.viewer = { try await trust.viewer($0) }
        surroundings.classSlots = { bounds.classSlots }
        surroundings.given = transfers.blobs.given
        surroundings.remoteCache = NodeRemoteCache(
            settings.cache, runner, store, threads, transfers.upstreams, trust.verdicts, logger)
        surroundings.connect(&runner)
        host = NodeHost(
            facts, store: store, runner: runner, layers: transfers.layers,
            contexts: PeerContexts(store: store, links: peering.links, nodes: { view.nearest }),
            access: transfers.access, threads: threads,
            health: NodeHealth.of(runner, bounds, logger), records: Self.records(trust.policy, store),
            surroundings: surroundings, logger: logger)
        host.drainState.restore()
        caches = CacheMountExchange(host, links: peering.links) { view.nearest }
        desk = NodeService.open(host, on: peering.links.system)
    }

    /// Adds the tasks that run until the group is cancelled.
    func start(in group: inout DiscardingTaskGroup) {
        group.addTask { await caches.run() }
        group.addTask { await refreshes.run() }
        group.addTask { await host.surroundings.remoteCache?.writer.run() }
        group.addTask { await host.lasting.run() }
        group.addTask { await host.demands.run() }
        group.addTask { await host.recordStore.run() }
        group.addTask { await host.expireClients() }
        group.addTask { await host.health.run() }
    }

    private static func runner(
        _ store: Store, _ registry: RegistryClient, _ threads: BlockingThreads, _ layers: PeerLayers,
        _ caches: HostCacheMounts, _ verdicts: StepVerdicts, _ logger: Logger
    ) -> NodeRunner {
        let runtimes = RuntimeChoice(preferred: ProcessInfo.processInfo.environment["WEFT_OCI_RUNTIME"]) {
            logger.warning("\($0)")
        }
        return NodeRunner(
            store: store,
            fetcher: LayerFetcher(store: store, registry: registry, elsewhere: layers),
            runtimes: runtimes, inputs: NoInputs(),
            threads: threads, stateRoot: RuntimeState.root(of: store.work.path), witness: verdicts,
            shared: NodeRunner.Shared(caches))
    }

    private static func records(_ policy: PolicyKeeper, _ store: Store) -> RecordStore {
        let kept = policy.settings.records
        let limits = RecordLimits(bytes: kept.bytes(onDiskOf: store.diskBytes), age: kept.age)
        return RecordStore(at: store.root.appending("builds"), limits: limits, now: Clock.milliseconds) { name in
            policy.buildClass(name) == nil ? "it does not build this class" : store.isFull ? "its disk is full" : nil
        }
    }

    private static func surroundings(
        _ settings: NodeSettings, _ view: MeshView, _ gossip: NodeGossip, _ trust: NodeTrust, _ bounds: StepBounds,
        _ claims: ClaimKeeper, _ ledger: NodeLedger, _ refusals: Refusals, _ store: Store
    ) -> NodeHost.Surroundings {
        NodeHost.Surroundings(
            rows: { view.rows.map { MemberRow($0) } },
            gossip: { packet, peer in
                guard let name = NodeName(peer.name) else { return }
                if packet.isAvailability {
                    gossip.availability.tell(.received(packet.bytes, from: name))
                } else {
                    gossip.member.tell(.received(packet.bytes, from: name))
                }
            }, availability: gossip.availability, certificate: { trust.certificates.answer($0, from: $1) },
            draining: { isDraining in gossip.card.change { $0.isDraining = isDraining } },
            mayAdminister: { peer in settings.administrators.contains { $0.names(peer) } }, refusals: refusals,
            share: { bounds.share(of: $0) }, policy: { bounds.policy(of: $0) }, scope: trust.policy.scope,
            verdicts: trust.verdicts, claims: claims,
            ledger: LedgerService(
                settings, ledger, view, refusals, configs: .init(in: store.blobs), buildClass: trust.policy.buildClass),
            ledgerWord: { ledger.word })
    }
}

extension LedgerService.ConfigCache {
    /// Garbage collection removes the configs like any blob that was not used for long.
    fileprivate init(in blobs: BlobDirectory) {
        self.init(
            read: { try? blobs.read($0, atMost: StageDocuments.configBytesMax) },
            write: { config in _ = try? blobs.write { try $0.append(config) } })
    }
}

extension PolicyKeeper {
    @Sendable func scope(of partition: String) -> StepScope {
        let own = CachePartition(name: partition)
        let rights = buildClass(own.buildClass)
        return StepScope(own, reusing: rights?.reuse ?? [], reusesSecrets: rights?.reusesSecrets ?? false)
    }
}

extension NodeHealth {
    static func of(_ runner: NodeRunner, _ bounds: StepBounds, _ logger: Logger) -> NodeHealth {
        let trial = { @Sendable in HostTrial(runner, policies: bounds.distinctPolicies) }
        let world = NodeHealth.World(
            clock: .ofNode, trial: { try await trial().run() },
            suspectsFault: { bounds.takeChange() ? true : await trial().isStoreUnwritable() },
            changed: { fault in
                guard let fault else { return logger.notice("a trial step passed: the node is healthy again") }
                logger.error("the node is unhealthy and accepts no work", metadata: ["reason": "\(fault)"])
            })
        return NodeHealth(world)
    }
}

/// A node has no inputs of its own: each request brings them, so every access here fails or finds nothing.
private struct NoInputs: StageInputs {
    func snapshot(of stage: StageIndex, _ key: ContextKey) throws -> ContextSnapshot {
        throw UsageError("a node has no build context of its own")
    }
    func contextName(of stage: StageIndex, _ key: ContextKey) throws -> String {
        throw UsageError("a node has no build context of its own")
    }
    func file(_ remote: RemoteFile, of stage: StageIndex, into directory: FilePath) throws -> FetchedFile {
        throw UsageError("nodes do not download URLs")
    }
    func sshExchange(_ id: String) throws -> SSHExchange { throw BuildingError("a node has no SSH agent") }
    func secret(_ id: String, of stage: StageIndex) throws -> [UInt8]? { nil }
}
