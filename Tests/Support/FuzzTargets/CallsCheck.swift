// A link of the mesh whose peer says anything: it ends, nothing of it goes on, and calls over it come back.
import MeshProtocol
import MeshSimulation
import RPC
import Reports
import Stages
import Synchronization

/// The first byte says who the peer is, and whether it begins with a hello as it should; frames follow.
func checkCalls(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let first = bytes.first else { return }
    let greeting: [[UInt8]] = first & 1 == 0 ? [hello] : []
    let peer = PeerIdentity(name: "peer", role: first & 2 == 0 ? .node : .client, classes: ["ci"])
    let frames = greeting + InputPieces(bytes.dropFirst())
    let outcome: (end: LinkEnd, running: Int)
    do throws(SimulationError) {
        outcome = try Simulation.run(seed: UInt64(first >> 2)) { clock in
            await listen(to: TalkingPeer(peer, frames, clock), clock)
        }
    } catch {
        throw BrokenProperty(description: "the link has no end: \(error)")
    }
    try require(outcome.running == 0, "\(outcome.running) calls run on after the link: \(outcome.end)")
}

private let hello: [UInt8] = [1, 0x0a, 4] + Array("peer".utf8)

private func listen(to peer: TalkingPeer, _ clock: SimulatedClock) async -> (end: LinkEnd, running: Int) {
    let system = MeshSystem(name: "node", clock: MeshClock(clock))
    let services = QuickServices(clock)
    let desk = NodeService.open(services, on: system)
    let end = await withTaskGroup(of: LinkEnd?.self) { group in
        group.addTask { await system.serve(peer) }
        // What answers it is the peer's word, too.
        group.addTask {
            try? await clock.sleep(for: .milliseconds(1))
            _ = try? await NodeService.at("peer", from: system).card()
            return nil
        }
        return await group.reduce(nil) { $0 ?? $1 }
    }
    return withExtendedLifetime(desk) { (end ?? .closed, services.running) }
}

/// Says its frames, one in a millisecond, waits, and closes the link. Reads everything at once.
private final class TalkingPeer: PeerLink {
    let peer: PeerIdentity
    private let clock: SimulatedClock
    private let state: Mutex<(frames: ArraySlice<[UInt8]>, isClosed: Bool)>

    init(_ peer: PeerIdentity, _ frames: [[UInt8]], _ clock: SimulatedClock) {
        self.peer = peer
        self.clock = clock
        state = Mutex((frames[...], false))
    }

    func send(_ frame: [UInt8]) async throws {
        guard !state.withLock({ $0.isClosed }) else { throw SimulatedLinkError.closed }
    }

    func next() async throws -> [UInt8]? {
        try await clock.sleep(for: .milliseconds(2))
        let next = state.withLock { $0.isClosed ? nil : $0.frames.popFirst() }
        // Calls that were made have their answers by then.
        if next == nil { try await clock.sleep(for: .seconds(1)) }
        return next
    }

    func close() { state.withLock { $0.isClosed = true } }
}

/// Answers everything at once, with little.
private final class QuickServices: NodeServices {
    private let clock: SimulatedClock
    private let count = Mutex(0)

    init(_ clock: SimulatedClock) { self.clock = clock }

    var running: Int { count.withLock { $0 } }

    func card() async -> NodeInfo {
        NodeInfo(
            name: "node", version: "1", zone: "", peerAddress: "h:1", registryAddress: "", slots: 1, transfers: 1,
            memoryBytes: nil, isDraining: false, running: 0, waiting: 0)
    }

    func members() async -> MemberRows { MemberRows(rows: []) }
    func gossip(_ packet: GossipPacket, from peer: PeerIdentity) async -> GossipPacket { packet }
    func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer { .init(rows: [], holders: []) }
    @concurrent func remembered(_ query: StepQuery) async -> CachedSteps { CachedSteps(steps: [:]) }
    @concurrent func lacking(_ query: NeedsQuery) async -> Lacking { Lacking(objects: query.objects, layers: []) }
    @concurrent func importChecksum(_ query: ImportQuery) async -> ImportAnswer { .unavailable(reason: "") }
    @concurrent func patchConflict(_ query: PatchQuery) async -> PatchAnswer { .unavailable(reason: query.build) }
    @concurrent func layerBlobs(_ query: LayerQuery) async -> LayerBlobs { LayerBlobs(blobs: []) }
    func drain(_ reason: String, for peer: PeerIdentity) async {}
    func resume(_ reason: String, for peer: PeerIdentity) async {}
    func certificate(_ query: CertificateQuery, from peer: PeerIdentity) async -> CertificateAnswer { .keyless }
    func ledger(_ query: LedgerQuery, from peer: PeerIdentity) async -> LedgerAnswer { .repos([peer.name]) }
    func refresh(_ claims: ClaimRefresh, from peer: PeerIdentity) async {}
    func release(_ releases: ClaimReleases, from peer: PeerIdentity) async {}

    func claim(_ query: ClaimQuery, from peer: PeerIdentity) async -> ClaimAnswers {
        ClaimAnswers(answers: query.wants.map { _ in .notHome })
    }

    /// Takes long enough to be cancelled.
    @concurrent func perform(_ order: ShippedRequest, events: EventQueue) async -> ShardOutcome {
        count.withLock { $0 += 1 }
        defer { count.withLock { $0 -= 1 } }
        events.add(.stageOutput(order.order.title, line: "a line", isError: false))
        guard (try? await clock.sleep(for: .milliseconds(20))) != nil else { return ShardOutcome([.stopped]) }
        return ShardOutcome([.refused(reason: "nothing is built here")])
    }
}
