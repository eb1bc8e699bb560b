// Asks nodes for idle slots on behalf of all builds of a process (MeshInternals.md#slot-offers).
import MeshProtocol
import RPC
import Scheduling
import Solver
import Synchronization
import Tasks

/// `SlotRequests` keeps one open request to each node that some build wants, however many builds there are. An offer
/// goes to the build with the fewest slots.
final class SlotRequests: Sendable {
    typealias Inbox = AsyncStream<NodeChange>.Continuation

    /// `Want` lists the nodes on which one build would take a slot.
    private struct Want {
        let build: String
        let inbox: Inbox
        let nodes: Set<Scheduler.NodeID>
        /// Its groups, then its build.
        let path: [String]
        /// Lower for a build that has wanted a slot for longer.
        let since: Int
    }

    /// `Request` is an open request to one node.
    private struct Request: Sendable {
        let number: Int
        let node: Scheduler.NodeID
        let stopper = JobStopper()
    }

    private struct State {
        var wants: [String: Want] = [:]
        var wantCounts: [Scheduler.NodeID: Int] = [:]
        /// The requests that have had no offer yet.
        var open: [Scheduler.NodeID: Request] = [:]
        var counter = 0
        /// The slots of each build and group that has some.
        var running: [String: Int] = [:]

        func neediest(for node: Scheduler.NodeID) -> Want? {
            wants.values.filter { $0.nodes.contains(node) }
                .map { (want: $0, rank: $0.path.map { running[$0] ?? 0 } + [$0.since]) }
                .min { $0.rank.lexicographicallyPrecedes($1.rank) }?.want
        }
    }

    /// The pause after a request that ended without an offer.
    private static let retryDelay = Duration.milliseconds(500)

    private let system: MeshSystem
    private let buildClass: String
    private let state = Mutex(State())
    /// At most one for each node; each is taken at once.
    private let requests = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .unbounded)

    init(_ system: MeshSystem, buildClass: String) {
        self.system = system
        self.buildClass = buildClass
    }

    func note(_ demand: Scheduler.Demand, of build: String, in groups: [String], inbox: Inbox) {
        let nodes = Set(demand.wanted)
        let changed = state.withLock { state in
            let before = state.wants[build]
            state.counter += 1
            let path = groups + [build]
            let growth = demand.running - state.running[build, default: 0]
            for name in path {
                let count = state.running[name, default: 0] + growth
                state.running[name] = count > 0 ? count : nil
            }
            let want = Want(
                build: build, inbox: inbox, nodes: nodes, path: path, since: before?.since ?? state.counter
            )
            state.wants[build] = nodes.isEmpty ? nil : want
            let changed = nodes.symmetricDifference(before?.nodes ?? [])
            for node in changed { state.wantCounts[node, default: 0] += nodes.contains(node) ? 1 : -1 }
            return changed
        }
        // Sorted, so that a simulation is a function of its seed.
        for node in changed.sorted(by: { $0.raw < $1.raw }) { updateRequest(to: node) }
    }

    /// Sends the requests until the task is cancelled.
    func run(name: @escaping @Sendable (Scheduler.NodeID) -> String?) async {
        await withDiscardingTaskGroup { group in
            for await request in requests.stream {
                guard let name = name(request.node) else { continue }
                group.addTask {
                    _ = await request.stopper.run { try await self.send(request, to: name) }
                    guard self.state.withLock({ $0.open[request.node]?.number == request.number }),
                        (try? await self.system.clock.sleep(Self.retryDelay)) != nil, self.close(request)
                    else { return }
                    self.updateRequest(to: request.node)
                }
            }
        }
    }

    private func updateRequest(to node: Scheduler.NodeID) {
        let (new, unwanted) = state.withLock { state -> (Request?, Request?) in
            guard state.wantCounts[node, default: 0] > 0 else { return (nil, state.open.removeValue(forKey: node)) }
            guard state.open[node] == nil else { return (nil, nil) }
            state.counter += 1
            state.open[node] = Request(number: state.counter, node: node)
            return (state.open[node], nil)
        }
        if let new { requests.continuation.yield(new) }
        unwanted?.stopper.stop()
    }

    /// False when the request was not open any more.
    private func close(_ request: Request) -> Bool {
        state.withLock { $0.open[request.node]?.number == request.number && $0.open[request.node].take() != nil }
    }

    private func send(_ request: Request, to node: String) async throws {
        let name = "slot-\(request.number)"
        let taker = SlotTaker.open(name, for: node, on: system) { await self.offer(request) }
        defer { withExtendedLifetime(taker) {} }
        let running =
            state.withLock { state in state.neediest(for: request.node).flatMap { state.running[$0.path[0]] } } ?? 0
        try await NodeService.at(node, from: system).offerSlot(
            SlotRequest(taker: name, buildClass: buildClass, running: running))
    }

    /// Gives the build that accepts the slot. A build that declines has withdrawn its want by then.
    private func offer(_ request: Request) async -> String? {
        guard close(request) else { return nil }
        defer { updateRequest(to: request.node) }
        while !Task.isCancelled, let want = state.withLock({ $0.neediest(for: request.node) }) {
            let offer = SlotOffer(node: request.node) { request.stopper.stop() }
            guard case .enqueued = want.inbox.yield(.offered(offer)) else { break }
            if await offer.isAccepted() { return want.build }
        }
        return nil
    }
}
