// Implements the RPCs of a node.
package import BlobExchange
package import BlobStore
package import BuildRecords
package import Claims
import Digests
package import Executor
import Fetching
import HTTPMessages
import HTTPTypes
package import LedgerRPC
package import Linux
package import Logging
package import MeshProtocol
package import NodeState
package import RPC
package import RemoteCaching
import Reports
package import Stages
import SystemPackage
import Tasks
package import Transport

/// `NodeHost` answers the RPCs of clients and peers: it builds stages, reports what the store has, and fetches what it
/// lacks.
package final class NodeHost: NodeServices {
    /// `Facts` holds the properties of a node that do not change while it runs.
    package struct Facts: Sendable {
        package let name: String
        package let version: String
        package let zone: String
        package let peerAddress: String
        package let registryAddress: String
        package let slots: Int
        package let transfers: Int
        package let memoryBytes: Int64?
        package let locksAddress: String
        package let platforms: PlatformSupport
        package let dashboardURL: String
        /// This is false for an unprivileged node: it cannot give files their owners, and so must hold no layer.
        package var unpacksLayers = true
        /// As `NodeInfo.unenforced`.
        package var unenforced: [String] = []

        package init(
            name: String, version: String, zone: String, peerAddress: String, registryAddress: String, slots: Int,
            transfers: Int, memoryBytes: Int64?,
            locksAddress: String = "", platforms: PlatformSupport, dashboardURL: String = ""
        ) {
            self.name = name
            self.version = version
            self.zone = zone
            self.peerAddress = peerAddress
            self.registryAddress = registryAddress
            self.slots = slots
            self.transfers = transfers
            self.memoryBytes = memoryBytes
            self.locksAddress = locksAddress
            self.platforms = platforms
            self.dashboardURL = dashboardURL
        }
    }

    /// `Surroundings` gives the host access to the rest of the node: membership, policy, claims, signatures and the
    /// ledger.
    package struct Surroundings: Sendable {
        package let rows: @Sendable () async -> [MemberRow]
        package let gossip: @Sendable (GossipPacket, PeerIdentity) async -> Void
        package let availability: AvailabilityKeeper
        /// Returns the next certificate of a node, or the reason why there is none.
        package let certificate: @Sendable (CertificateQuery, PeerIdentity) -> CertificateAnswer
        /// This is called when the node stops accepting requests, and when it resumes.
        package let draining: @Sendable (Bool) -> Void
        /// Returns whether a caller may drain and resume the node.
        package let mayAdminister: @Sendable (PeerIdentity) -> Bool
        /// This log records the callers that lack a right.
        package let refusals: Refusals
        /// Returns the bytes of memory that are reserved for one stage of a class.
        package let share: @Sendable (String) -> Int64
        /// Returns the policy of a class, or nil if the class may not build here.
        package let policy: @Sendable (String) -> StepPolicy?
        /// Returns the scope of results that the builds of a partition may reuse.
        package let scope: @Sendable (String) -> StepScope
        /// A node without claims builds every request that misses its cache.
        package let claims: ClaimKeeper?
        /// This signs results, and checks the signatures of other nodes.
        package let verdicts: StepVerdicts
        /// A node that knows of no ledger has none.
        package let ledger: LedgerService?
        /// Returns the status of this node's part of the ledger, or "" if it has none.
        package let ledgerWord: @Sendable () -> String
        /// Returns the client that signed a dashboard token. Without it the node accepts no tokens.
        package var viewer: (@Sendable (_ token: String) async throws -> PeerIdentity)?
        /// Returns the slots of each class, or nothing if the node builds every class.
        package var classSlots: @Sendable () -> [ClassSlots] = { [] }
        package var given: GivenBlobs?
        package var remoteCache: NodeRemoteCache?
        let recentSteps = RecentSteps()

        /// Lets the runner use the remote cache for mounts, and records the steps that it uses for that and for a handover.
        package func connect(_ runner: inout NodeRunner) {
            runner.remoteMounts = remoteCache
            runner.steps.onUse = { [recentSteps, remoteCache, scopeOf = scope] record, key, user in
                // A result of a class counts once, whichever of its clients use it.
                let scope = user.common.flatMap { $0 == record.statement?.partition ? scopeOf($0) : nil } ?? user
                recentSteps.note(key, of: scope.partition)
                remoteCache?.writer.add(record, as: key, by: scope)
            }
        }

        package init(
            rows: @escaping @Sendable () async -> [MemberRow],
            gossip: @escaping @Sendable (GossipPacket, PeerIdentity) async -> Void,
            availability: AvailabilityKeeper,
            certificate: @escaping @Sendable (CertificateQuery, PeerIdentity) -> CertificateAnswer,
            draining: @escaping @Sendable (Bool) -> Void,
            mayAdminister: @escaping @Sendable (PeerIdentity) -> Bool, refusals: Refusals,
            share: @escaping @Sendable (String) -> Int64,
            policy: @escaping @Sendable (String) -> StepPolicy?,
            scope: @escaping @Sendable (String) -> StepScope, verdicts: StepVerdicts, claims: ClaimKeeper? = nil,
            ledger: LedgerService? = nil, ledgerWord: @escaping @Sendable () -> String = { "" }
        ) {
            self.rows = rows
            self.gossip = gossip
            self.availability = availability
            self.certificate = certificate
            self.draining = draining
            self.mayAdminister = mayAdminister
            self.refusals = refusals
            self.share = share
            self.policy = policy
            self.scope = scope
            self.claims = claims
            self.verdicts = verdicts
            self.ledger = ledger
            self.ledgerWord = ledgerWord
        }
    }

    let facts: Facts
    let store: Store
    let runner: NodeRunner
    let layers: PeerLayers
    let inputs: NodeInputs
    let gate: ScopeGate
    let threads: BlockingThreads
    let admission: Admission
    package let drainState: DrainState
    let stages: StageBuilder
    private let imageQueries: ImageQueries
    package let demands: ClientDemands
    /// No stage is built unless this runs.
    package let lasting: LastingStages
    package let health: NodeHealth
    package let surroundings: Surroundings
    package let recordStore: RecordStore
    package let history: (any HistoryServices)?
    private let clock = MeshClock(ContinuousClock(), timerMax: MeshClock.realTimerMax)
    let logger: Logger
    /// The interpreters are detected once, when the node starts.
    private let interpreters = Capabilities.ofHost
    let clients = ClientTable()
    let requests = ReceivedRequests()
    package let work = WorkCounts()

    package init(
        _ facts: Facts, store: Store, runner: NodeRunner, layers: PeerLayers, contexts: PeerContexts,
        access: ScopeAccess,
        threads: BlockingThreads, health: NodeHealth, records: RecordStore, surroundings: Surroundings, logger: Logger
    ) {
        self.facts = facts
        self.store = store
        self.runner = runner
        self.layers = layers
        inputs = NodeInputs(
            in: store, layers: layers, contexts: contexts, unpacksLayers: facts.unpacksLayers, threads: threads,
            logger: logger)
        gate = ScopeGate(access, threads: threads)
        self.threads = threads
        self.health = health
        recordStore = records
        history = NodeHistory(store: store, threads: threads)
        self.surroundings = surroundings
        self.logger = logger
        lasting = LastingStages(clock) { [claims = surroundings.claims] in await claims?.isAwaited($0) ?? false }
        admission = Admission(slots: facts.slots, memory: facts.memoryBytes ?? .max, node: facts.name)
        demands = ClientDemands(admission)
        drainState = DrainState(
            of: facts.name, file: DrainFile(in: store), admission: admission, logger: logger,
            changed: surroundings.draining)
        stages = StageBuilder(
            node: facts.name, hasSlots: facts.slots > 0, store: store, runner: runner, inputs: inputs,
            memoryAdmission: MemoryAdmission(
                admission, node: facts.name, total: facts.memoryBytes ?? .max, logger: logger),
            drainState: drainState, health: health, surroundings: surroundings, work: work, logger: logger)
        imageQueries = ImageQueries(
            facts: facts, store: store, runner: runner, inputs: inputs, access: access, threads: threads,
            drainState: drainState, surroundings: surroundings, logger: logger)
    }

    /// Drops what disconnected clients have left. Runs until it is cancelled.
    package func expireClients() async {
        while await Ticks.next(.seconds(1)) { clients.expire() }
    }

    package func card() -> NodeInfo {
        let counts = admission.counts
        var card = NodeInfo(
            name: facts.name, version: facts.version, zone: facts.zone, peerAddress: facts.peerAddress,
            registryAddress: facts.registryAddress, slots: facts.slots, transfers: facts.transfers,
            memoryBytes: facts.memoryBytes, isDraining: drainState.isDraining, isFull: store.isFull,
            running: counts.running, waiting: counts.waiting, ledger: surroundings.ledgerWord(),
            classSlots: surroundings.classSlots(), locksAddress: facts.locksAddress)
        card.interpreters = interpreters
        card.platforms = facts.platforms
        card.successor = clients.successorForCaller()
        card.fault = health.history.fault ?? ""
        card.dashboardURL = facts.dashboardURL
        card.hasRemoteCache = surroundings.remoteCache != nil
        card.unenforced = facts.unenforced
        return card
    }

    package func report(_ demand: BuildDemand) async -> BuildSlots { demands.note(demand) }

    package func offerSlot(_ request: SlotRequest, to peer: PeerIdentity, _ offer: SlotTaker.Decision) async {
        guard peer.classes.contains(request.buildClass), surroundings.policy(request.buildClass) != nil else { return }
        await admission.offerSlot(request, memory: surroundings.share(request.buildClass), clock: clock, offer)
    }

    @concurrent package func usage(_ query: UsageQuery) async -> NodeUsage {
        NodeUsage(
            diskBytes: store.diskBytes, freeBytes: store.freeBytes,
            servedBytes: surroundings.given?.byteCounts(query) ?? [])
    }

    @concurrent package func probe(_ query: RegistryQuery, from peer: PeerIdentity) async throws -> RegistryAnswer {
        try await RegistryQueries(host: self).answer(query, from: peer)
    }

    @concurrent package func importChecksum(_ query: ImportQuery) async -> ImportAnswer {
        await imageQueries.importChecksum(query)
    }

    @concurrent package func patchConflict(_ query: PatchQuery) async -> PatchAnswer {
        await imageQueries.patchConflict(query)
    }

    package func members() async -> MemberRows { MemberRows(rows: await surroundings.rows()) }

    package func gossip(_ packet: GossipPacket, from peer: PeerIdentity) async -> GossipPacket {
        await surroundings.gossip(packet, peer)
        return GossipPacket(bytes: [])
    }

    package func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer {
        await surroundings.availability.answer(query)
    }

    package func certificate(_ query: CertificateQuery, from peer: PeerIdentity) async -> CertificateAnswer {
        surroundings.certificate(query, peer)
    }

    package func ledger(_ query: LedgerQuery, from peer: PeerIdentity) async -> LedgerAnswer {
        await surroundings.ledger?.answer(query, from: peer) ?? .voters([])
    }

    @concurrent package func records(_ query: RecordQuery, from peer: PeerIdentity) async throws -> RecordAnswer {
        try await RecordQueries(host: self).answer(query, from: peer)
    }

    @concurrent package func remembered(_ query: StepQuery) async -> CachedSteps {
        await StepQueries(host: self).answer(query, from: IncomingCall.current?.peer)
    }
}
