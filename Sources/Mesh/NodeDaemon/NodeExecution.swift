// What a node's host needs of the other parts: who it is, how it runs steps, and whom it asks and tells.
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
import RemoteExecution
import Settings
import Stages
import SystemPackage
import Transport
import VoterSupervisor

extension NodeProcess {
    static let program = "weft-" + Program.version

    /// What the node says of itself to all.
    static func card(_ settings: NodeSettings, _ peers: PeerSettings, _ leaf: [UInt8]) -> MemberInfo {
        var card = MemberInfo(peerAddress: peers.advertise.description, key: leaf)
        card.registryAddress = settings.registry.advertise.description
        card.zone = settings.zone
        card.slots = UInt32(clamping: settings.capacity.slots)
        card.transfers = UInt32(clamping: settings.capacity.transfers)
        card.memoryBytes = UInt64(clamping: settings.capacity.memory)
        card.version = program
        // Builds that ask another node first must hear of the ledger, too.
        if case .etcd = settings.ledger { card.isVoter = true }
        return card
    }

    static func facts(_ settings: NodeSettings, _ peers: PeerSettings) throws -> NodeHost.Facts {
        let capacity = settings.capacity
        return NodeHost.Facts(
            name: settings.name, version: program, zone: settings.zone, peerAddress: peers.advertise.description,
            registryAddress: settings.registry.advertise.description, slots: capacity.slots,
            transfers: capacity.transfers, memoryBytes: Int64(capacity.memory),
            locksAddress: settings.locks?.reachable(from: peers.advertise)?.description ?? "",
            platforms: try NodeRequirements.platforms(settings.platforms), dashboardURL: settings.dashboard?.url ?? "")
    }

    static func claims(_ name: NodeName, _ links: PeerLinks, _ view: MeshView) -> ClaimKeeper {
        let world = ClaimKeeper.World(
            view: { view.homes }, desk: { try await links.desk(of: $0, in: view) },
            clock: .ofNode)
        return ClaimKeeper(own: name, firstNumber: UInt64(clamping: Clock.milliseconds()), world: world)
    }

    static func runner(
        _ store: Store, _ registry: RegistryClient, _ threads: BlockingThreads, _ layers: PeerLayers,
        _ caches: CacheMountFetcher, _ verdicts: StepVerdicts, _ logger: Logger
    ) -> NodeRunner {
        let runtimes = RuntimeChoice(preferred: ProcessInfo.processInfo.environment["WEFT_OCI_RUNTIME"]) {
            logger.warning("\($0)")
        }
        return NodeRunner(
            store: store,
            fetcher: LayerFetcher(store: store, registry: registry, elsewhere: layers),
            runtimes: runtimes, inputs: NoInputs(),
            threads: threads, stateRoot: RuntimeState.root(of: store.work.path), witness: verdicts,
            shared: NodeRunner.Shared(store: store, peers: caches))
    }

    static func records(_ policy: PolicyKeeper, _ store: Store) -> RecordStore {
        let kept = policy.settings.records
        let limits = RecordLimits(bytes: kept.bytes(onDiskOf: store.diskBytes), age: kept.age)
        return RecordStore(at: store.root.appending("builds"), limits: limits, now: Clock.milliseconds) { name in
            policy.buildClass(name) == nil ? "it does not build this class" : store.isFull ? "its disk is full" : nil
        }
    }

    static func surroundings(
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

/// Orders bring their own.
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
