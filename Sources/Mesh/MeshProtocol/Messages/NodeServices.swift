// What a node does when it is called: the protocol that a node fulfils, without links and coders.
package import RPC

/// The distributed actor `NodeService` is a thin shell over it.
package protocol NodeServices: Sendable {
    func card() async -> NodeInfo
    func report(_ demand: BuildDemand) async -> BuildSlots
    /// Calls `offer` once a slot is idle, and reserves that for the build which accepts it, until the task is cancelled.
    func offerSlot(_ request: SlotRequest, to peer: PeerIdentity, _ offer: SlotTaker.Decision) async
    func members() async -> MemberRows
    func gossip(_ packet: GossipPacket, from peer: PeerIdentity) async -> GossipPacket
    func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer
    // What looks at disks runs beside the desk, which would answer nobody else meanwhile.
    @concurrent func remembered(_ query: StepQuery) async -> CachedSteps
    @concurrent func usage(_ query: UsageQuery) async -> NodeUsage
    /// Throws `CallError.refused` for a caller that may not build as the query's class.
    @concurrent func probe(_ query: RegistryQuery, from peer: PeerIdentity) async throws -> RegistryAnswer
    @concurrent func lacking(_ query: NeedsQuery) async -> Lacking
    @concurrent func layerBlobs(_ query: LayerQuery) async -> LayerBlobs
    @concurrent func importChecksum(_ query: ImportQuery) async -> ImportAnswer
    @concurrent func patchConflict(_ query: PatchQuery) async -> PatchAnswer
    /// The caller is `IncomingCall.current?.peer`; nil for one in this process.
    @concurrent func perform(_ order: ShippedRequest, events: EventQueue) async -> ShardOutcome
    func claim(_ query: ClaimQuery, from peer: PeerIdentity) async -> ClaimAnswers
    func refresh(_ claims: ClaimRefresh, from peer: PeerIdentity) async
    func release(_ releases: ClaimReleases, from peer: PeerIdentity) async
    func certificate(_ query: CertificateQuery, from peer: PeerIdentity) async -> CertificateAnswer
    func ledger(_ query: LedgerQuery, from peer: PeerIdentity) async -> LedgerAnswer
    @concurrent func records(_ query: RecordQuery, from peer: PeerIdentity) async throws -> RecordAnswer
    /// Nil on a node without a store.
    var history: (any HistoryServices)? { get }
    /// Throws `CallError.refused` on a node that can't keep results.
    @concurrent func takeOver(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking
    /// Takes no more orders, and takes them again. Throws `CallError.refused` for who may not say so.
    func drain(_ reason: String, for peer: PeerIdentity) async throws
    func resume(_ reason: String, for peer: PeerIdentity) async throws
}

/// What a node keeps of earlier builds, for clients whose stores are empty.
package protocol HistoryServices: Sendable {
    @concurrent func durations(_ query: DurationQuery, from peer: PeerIdentity) async throws -> DurationAnswer
    @concurrent func fingerprints(_ query: FingerprintQuery, from peer: PeerIdentity) async throws -> FingerprintAnswer
}

extension NodeServices {
    /// For a node without slots.
    package func report(_ demand: BuildDemand) async -> BuildSlots { BuildSlots(running: 0) }

    package func offerSlot(_ request: SlotRequest, to peer: PeerIdentity, _ offer: SlotTaker.Decision) async {}

    /// For a node without a store.
    @concurrent package func usage(_ query: UsageQuery) async -> NodeUsage {
        NodeUsage(diskBytes: 0, freeBytes: 0, servedBytes: [])
    }

    package var history: (any HistoryServices)? { nil }

    @concurrent package func probe(_ query: RegistryQuery, from peer: PeerIdentity) async throws -> RegistryAnswer {
        throw CallError.refused(peer: await card().name, reason: "it pulls no images")
    }

    @concurrent package func records(_ query: RecordQuery, from peer: PeerIdentity) async throws -> RecordAnswer {
        throw CallError.refused(peer: await card().name, reason: "it keeps no build records")
    }

    @concurrent package func takeOver(_ request: HandoverRequest, from peer: PeerIdentity) async throws -> Lacking {
        throw CallError.refused(peer: await card().name, reason: "it has no store")
    }
}
