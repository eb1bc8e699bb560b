// What a node can be asked over a link: a thin shell over its services.
package import Distributed
package import RPC
import Reports
import Stages

/// Every node has one, named `NodeService.name`.
package distributed actor NodeService {
    package typealias ActorSystem = MeshSystem

    package static let name = MeshAddress.nodeActor

    private let services: any NodeServices
    /// The running calls of `perform`, by their watchers.
    private var shards: [MeshAddress: EventQueue] = [:]

    package init(services: any NodeServices, actorSystem: MeshSystem) {
        self.services = services
        self.actorSystem = actorSystem
    }

    /// The desk of this node under its well-known name. It is reached as long as somebody holds it.
    package static func open(_ services: any NodeServices, on system: MeshSystem) -> NodeService {
        MeshSystem.$actorName.withValue(name) { NodeService(services: services, actorSystem: system) }
    }

    /// The desk of another node, over the link to it.
    package static func at(_ node: String, from system: MeshSystem) throws -> NodeService {
        try resolve(id: MeshAddress(node: node, actor: name), using: system)
    }

    package distributed func card() async -> NodeInfo { await services.card() }

    package distributed func report(_ demand: BuildDemand) async -> BuildSlots { await services.report(demand) }

    package distributed func usage(_ query: UsageQuery) async -> NodeUsage { await services.usage(query) }

    package distributed func probe(_ query: RegistryQuery) async throws -> RegistryAnswer {
        try await services.probe(query, from: try caller())
    }

    package distributed func members() async -> MemberRows { await services.members() }

    package distributed func gossip(_ packet: GossipPacket) async throws -> GossipPacket {
        guard let peer = IncomingCall.current?.peer else {
            throw CallError.refused(peer: id.node, reason: "only other nodes may send gossip")
        }
        return await services.gossip(packet, from: peer)
    }

    package distributed func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer {
        await services.availability(query)
    }

    package distributed func remembered(_ query: StepQuery) async -> CachedSteps {
        await services.remembered(query)
    }

    package distributed func lacking(_ query: NeedsQuery) async -> Lacking { await services.lacking(query) }

    package distributed func layerBlobs(_ query: LayerQuery) async -> LayerBlobs { await services.layerBlobs(query) }

    package distributed func importChecksum(_ query: ImportQuery) async -> ImportAnswer {
        await services.importChecksum(query)
    }

    package distributed func patchConflict(_ query: PatchQuery) async -> PatchAnswer {
        await services.patchConflict(query)
    }

    /// Answers when there is something to say, or when the question had its time.
    package distributed func claim(_ query: ClaimQuery) async throws -> ClaimAnswers {
        await services.claim(query, from: try caller())
    }

    package distributed func refreshClaims(_ claims: ClaimRefresh) async throws {
        await services.refresh(claims, from: try caller())
    }

    package distributed func releaseClaims(_ releases: ClaimReleases) async throws {
        await services.release(releases, from: try caller())
    }

    private func caller() throws -> PeerIdentity {
        guard let peer = IncomingCall.current?.peer else {
            throw CallError.refused(peer: id.node, reason: "only other nodes may send this request")
        }
        return peer
    }

    /// The next certificate of the caller.
    package distributed func certificate(_ query: CertificateQuery) async throws -> CertificateAnswer {
        await services.certificate(query, from: try caller())
    }

    /// What a voter says of the ledger, and what it has it record.
    package distributed func ledger(_ query: LedgerQuery) async throws -> LedgerAnswer {
        await services.ledger(query, from: try caller())
    }

    package distributed func records(_ query: RecordQuery) async throws -> RecordAnswer {
        try await services.records(query, from: try caller())
    }

    package distributed func durations(_ query: DurationQuery) async throws -> DurationAnswer {
        try await services.history?.durations(query, from: try caller()) ?? DurationAnswer()
    }

    package distributed func fingerprints(_ query: FingerprintQuery) async throws -> FingerprintAnswer {
        try await services.history?.fingerprints(query, from: try caller()) ?? FingerprintAnswer()
    }

    package distributed func drain(_ reason: DrainReason) async throws {
        try await services.drain(reason.text, for: try caller())
    }

    package distributed func takeOver(_ request: HandoverRequest) async throws -> Lacking {
        try await services.takeOver(request, from: try caller())
    }

    /// Ends what `drain` began.
    package distributed func resume(_ reason: DrainReason) async throws {
        try await services.resume(reason.text, for: try caller())
    }

    /// Runs a shard. All that it says was heard by the order's watcher, or lost for good, before this answers.
    package distributed func perform(_ order: ShippedRequest) async throws -> ShardOutcome {
        let caller = IncomingCall.current?.peer.name ?? id.node
        let watcher = try BuildWatcher.resolve(
            id: MeshAddress(node: caller, actor: order.watcher), using: actorSystem)
        let events = EventQueue(
            of: order.order.title, sshAgents: ForwardedAgents(watcher: watcher, call: IncomingCall.current))
        shards[watcher.id] = events
        defer { shards[watcher.id] = nil }
        return await withDiscardingTaskGroup(returning: ShardOutcome.self) { [services] group in
            group.addTask { [clock = actorSystem.clock] in
                await events.deliver { batch in try await Self.whenNotBusy(clock) { try await watcher.heard(batch) } }
            }
            let outcome = await services.perform(order, events: events)
            events.finish()
            return outcome
        }
    }

    /// Ends the caller's `perform` with `recalled` if its step is queued, and otherwise does nothing.
    package distributed func recall(_ request: RecallRequest) async throws {
        shards[MeshAddress(node: try caller().name, actor: request.watcher)]?.recall()
    }

    /// The call lasts as long as the request and the reservation: cancelling it ends either.
    package distributed func offerSlot(_ request: SlotRequest) async throws {
        let peer = try caller()
        let taker = try SlotTaker.resolve(id: MeshAddress(node: peer.name, actor: request.taker), using: actorSystem)
        await services.offerSlot(request, to: peer) {
            (try? await taker.offered().build).flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    /// A watcher's process that is busy didn't hear a word.
    static func whenNotBusy<Value>(_ clock: MeshClock, _ call: () async throws -> Value) async throws -> Value {
        while true {
            do { return try await call() } catch CallError.busy { try await clock.sleep(busyPause) }
        }
    }

    /// Before a busy watcher is spoken to again.
    private static let busyPause = Duration.milliseconds(200)
}

extension NodeService {
    /// For fetching and packing layers: enough for large ones, and a node that hangs is given up.
    package static let layersTime = Duration.seconds(15 * 60)

    /// The symbols are the compiler's: a test calls each function over a link, and so finds one that isn't right any more.
    static let targets = [
        target("node.card/1", "C4cardAA0C4InfoVyYaKFTE", [.node, .client], .seconds(10))
            .inlined(on: NodeService.self) { desk, _ in try await desk.card() },
        target("node.report/1", "C6reportyAA10BuildSlotsVAA0F6DemandVYaKFTE", [.node, .client], .seconds(10))
            .inlined(on: NodeService.self) { try await $0.report($1.decodeNextArgument()) },
        target("node.members/1", "C7membersAA10MemberRowsVyYaKFTE", [.node, .client], .seconds(10))
            .inlined(on: NodeService.self) { desk, _ in try await desk.members() },
        target("node.gossip/1", "C6gossipyAA12GossipPacketVAFYaKFTE", [.node], .seconds(10))
            .inlined(on: NodeService.self) { try await $0.gossip($1.decodeNextArgument()) },
        target(
            "node.availability/1", "C12availabilityyAA18AvailabilityAnswerVAA0F5QueryVYaKFTE", [.node, .client],
            .seconds(10)),
        target(
            "node.remembered/1", "C10rememberedyAA11CachedStepsVAA9StepQueryVYaKFTE", [.node, .client],
            .seconds(30)),
        target("node.lacking/1", "C7lackingyAA7LackingVAA10NeedsQueryVYaKFTE", [.node, .client], layersTime),
        target("node.layerBlobs/1", "C10layerBlobsyAA05LayerF0VAA0G5QueryVYaKFTE", [.node, .client], layersTime),
        target(
            "node.importChecksum/1", "C14importChecksumyAA12ImportAnswerOAA0G5QueryVYaKFTE", [.node, .client],
            layersTime),
        target(
            "node.patchConflict/1", "C13patchConflictyAA11PatchAnswerOAA0G5QueryVYaKFTE", [.node, .client], layersTime),
        target(
            "node.perform/1", "C7performyAA12ShardOutcomeVAA14ShippedRequestVYaKFTE", [.node, .client],
            .seconds(24 * 60 * 60)),
        target("node.recall/1", "C6recallyyAA13RecallRequestVYaKFTE", [.node, .client], .seconds(30)),
        target("node.offerSlot/1", "C9offerSlotyyAA0F7RequestVYaKFTE", [.node, .client], .seconds(24 * 60 * 60)),
        target("node.claim/1", "C5claimyAA12ClaimAnswersVAA0F5QueryVYaKFTE", [.node], .seconds(10))
            .inlined(on: NodeService.self) { try await $0.claim($1.decodeNextArgument()) },
        target("node.refreshClaims/1", "C13refreshClaimsyyAA12ClaimRefreshVYaKFTE", [.node], .seconds(10))
            .inlined(on: NodeService.self) {
                try await $0.refreshClaims($1.decodeNextArgument())
                return nil
            },
        target("node.releaseClaims/1", "C13releaseClaimsyyAA13ClaimReleasesVYaKFTE", [.node], .seconds(10))
            .inlined(on: NodeService.self) {
                try await $0.releaseClaims($1.decodeNextArgument())
                return nil
            },
        target(
            "node.certificate/2", "C11certificateyAA17CertificateAnswerOAA0F5QueryVYaKFTE", [.node, .client],
            .seconds(10)),
        target(
            "node.ledger/1", "C6ledgeryAA12LedgerAnswerOAA0F5QueryVYaKFTE", [.node, .client], .seconds(30)),
        target("node.records/1", "C7recordsyAA12RecordAnswerVAA0F5QueryOYaKFTE", [.node, .client], .seconds(10)),
        target("node.durations/1", "C9durationsyAA14DurationAnswerVAA0F5QueryVYaKFTE", [.node, .client], .seconds(10)),
        target(
            "node.fingerprints/1", "C12fingerprintsyAA17FingerprintAnswerVAA0F5QueryVYaKFTE", [.node, .client],
            .seconds(10)),
        target("node.usage/1", "C5usageyAA0C5UsageVAA0F5QueryVYaKFTE", [.node, .client], .seconds(10)),
        target("node.probe/1", "C5probeyAA14RegistryAnswerVAA0F5QueryVYaKFTE", [.node, .client], .seconds(60)),
        target("node.takeOver/1", "C8takeOveryAA7LackingVAA15HandoverRequestVYaKFTE", [.node], layersTime),
        target("node.drain/1", "C5drainyyAA11DrainReasonVYaKFTE", [.node, .client], .seconds(10)),
        target("node.resume/1", "C6resumeyyAA11DrainReasonVYaKFTE", [.node, .client], .seconds(10)),
    ]

    private static func target(
        _ name: String, _ symbol: String, _ callers: Set<PeerIdentity.Role>, _ timeout: Duration
    ) -> CallTarget {
        CallTarget(
            name, of: NodeService.self, symbol: "$s12MeshProtocol11NodeService" + symbol, callers: callers,
            timeout: timeout)
    }
}
