// Calls on real threads, where the order is nobody's choice: many at once, some of them cancelled, and a link that ends.
import Dispatch
import MeshProtocol
import MeshSimulation
import Reports
import TestSupport
import Testing

@testable import RPC

@Suite(.tags(.io)) struct `Calls on many threads` {
    private final class LinkThread: TaskExecutor {
        static let shared = LinkThread()
        private let queue = DispatchQueue(label: "link")

        static var isPreferred: Bool {
            unsafe withUnsafeCurrentTask { unsafe $0?.unownedTaskExecutor == shared.asUnownedTaskExecutor() }
        }

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            queue.async { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }

    private struct ThreadedLink: PeerLink {
        let link: SimulatedLink
        var peer: PeerIdentity { link.peer }
        var executor: (any TaskExecutor)? { LinkThread.shared }

        func send(_ frame: [UInt8]) async throws { try await link.send(frame) }
        func next() async throws -> [UInt8]? { try await link.next() }
        func close() { link.close() }
    }

    private struct Echo: NodeServices {
        var places: Diary?

        func card() async -> NodeInfo { Drawn.card }
        func members() async -> MemberRows { MemberRows(rows: []) }

        func gossip(_ packet: GossipPacket, from peer: PeerIdentity) async -> GossipPacket {
            places?.write("gossip \(LinkThread.isPreferred)")
            for _ in 0..<packet.bytes.count % 7 { await Task.yield() }
            return packet
        }

        func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer { .init(rows: [], holders: []) }
        @concurrent func remembered(_ query: StepQuery) async -> CachedSteps {
            places?.write("remembered \(LinkThread.isPreferred)")
            return CachedSteps(steps: [:])
        }
        @concurrent func lacking(_ query: NeedsQuery) async -> Lacking { Lacking(objects: [], layers: []) }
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
            ClaimAnswers(answers: [])
        }

        @concurrent func perform(_ order: ShippedRequest, events: EventQueue) async -> ShardOutcome {
            ShardOutcome([.stopped])
        }
    }

    private static let callers = 32
    private static let callsEach = 50

    private static func pair() -> (systems: [MeshSystem], links: (left: SimulatedLink, right: SimulatedLink)) {
        let systems = ["left", "right"].map {
            MeshSystem(name: $0, clock: MeshClock(ContinuousClock()))
        }
        let identities = systems.map { PeerIdentity(name: $0.name, role: .node, classes: []) }
        let links = SimulatedLink.pair(
            identities[0], identities[1], clock: ContinuousClock(), seed: 1, longestDelay: .zero)
        return (systems, links)
    }

    @Test func `run on the link's thread only when they are inline and small`() async throws {
        let (systems, links) = Self.pair()
        let (places, ready) = (Diary(), Ready())
        let served = NodeService.open(Echo(places: places), on: systems[1])
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { _ = await systems[0].serve(links.left) { ready.set() } }
            group.addTask { _ = await systems[1].serve(ThreadedLink(link: links.right)) }
            await ready.wait()
            let desk = try NodeService.at("right", from: systems[0])
            _ = try await desk.gossip(GossipPacket(bytes: [1]))
            _ = try await desk.gossip(GossipPacket(bytes: Array(repeating: 1, count: 64 << 10)))
            _ = try await desk.remembered(StepQuery(steps: [], partition: ""))
            systems[0].leave("done")
        }
        withExtendedLifetime(served) {}
        #expect(places.lines == ["gossip true", "gossip false", "remembered false"])
    }

    @Test func `lose a link that ends while they choose it`() async {
        let otherThread = DispatchQueue(label: "leaving")
        for _ in 0..<200 {
            let (systems, links) = Self.pair()
            let ready = Ready()
            await withDiscardingTaskGroup { group in
                group.addTask { _ = await systems[0].serve(links.left) { ready.set() } }
                group.addTask { _ = await systems[1].serve(links.right) }
                await ready.wait()
                let session = try? systems[0].session(to: "right")
                #expect(session != nil)
                otherThread.async { session?.end(.closed) }
                #expect(throws: LinkLost.self) { while true { _ = try systems[0].session(to: "right") } }
            }
        }
    }

    @Test(arguments: [false, true], [false, true])
    func `all end, and answers go to those who asked`(isCut: Bool, hasThread: Bool) async {
        let (systems, links) = Self.pair()
        let desks = systems.map { NodeService.open(Echo(), on: $0) }
        let (wrong, lost) = (Diary(), Diary())
        await withDiscardingTaskGroup { group in
            let ready = (Ready(), Ready())
            let ends = [links.left, links.right].map { link -> any PeerLink in
                if hasThread { ThreadedLink(link: link) } else { link }
            }
            group.addTask { _ = await systems[0].serve(ends[0]) { ready.0.set() } }
            group.addTask { _ = await systems[1].serve(ends[1]) { ready.1.set() } }
            await ready.0.wait()
            await ready.1.wait()
            await withDiscardingTaskGroup { callers in
                for caller in 0..<Self.callers {
                    callers.addTask {
                        let (from, to) = caller.isMultiple(of: 2) ? (0, 1) : (1, 0)
                        await Self.ask(systems[from], systems[to].name, caller, links.left, isCut, wrong, lost)
                    }
                }
            }
            systems[0].leave("done")
        }
        withExtendedLifetime(desks) {}
        #expect(wrong.lines == [])
        #expect(lost.lines.isEmpty == !isCut)
    }

    private static func ask(
        _ system: MeshSystem, _ node: String, _ caller: Int, _ link: SimulatedLink, _ isCut: Bool,
        _ wrong: Diary, _ lost: Diary
    ) async {
        guard let desk = try? NodeService.at(node, from: system) else { return }
        for call in 0..<callsEach {
            let bytes = Array(repeating: UInt8(caller), count: call + 1)
            if isCut, caller == 7, call == callsEach / 2 { link.cut() }
            await withDiscardingTaskGroup { group in
                group.addTask {
                    do {
                        let answer = try await desk.gossip(GossipPacket(bytes: bytes))
                        if answer.bytes != bytes { wrong.write("\(caller) was answered \(answer.bytes)") }
                    } catch let error as LinkLost {
                        lost.write("\(error)")
                    } catch {
                        if !(error is CancellationError) { wrong.write("\(error)") }
                    }
                }
                // Some are cancelled before, some after the answer.
                if call.isMultiple(of: 3) {
                    for _ in 0..<call { await Task.yield() }
                    group.cancelAll()
                }
            }
        }
    }
}
