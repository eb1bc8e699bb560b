// The nodes that work for a client's build: found through any of them, watched until the build's end.
import MeshProtocol
import RPC
import Scheduling
package import Solver
import Stages
import Synchronization

/// Numbers the nodes, makes their workers, and tells the coordinator which join and leave.
package final class MeshNodes: Sendable {
    private struct State {
        var nodes: [String: KnownNode] = [:]
        /// The coordinator's own process is 0.
        var next: UInt32 = 1
        var makeWorker: (@Sendable (PeerAddress) -> any WorkerLink)?
        var own: (alone: NodeArrival, withOthers: NodeArrival)?
        /// Nil where nodes get no reports.
        var demand: DemandShares?

        var coverage: MeshCoverage {
            nodes.values.filter { $0.isPresent && $0.refusal == nil }.reduce(into: MeshCoverage()) {
                $0.add(version: $1.version, $1.interpreters, $1.platforms)
            }
        }

        var ownArrival: NodeArrival? { own.map(coverage.remainder) }

        /// The same, if it is another than it was with `before`.
        func ownArrival(after before: MeshCoverage) -> NodeArrival? { before == coverage ? nil : ownArrival }
    }

    private typealias Answer = NodeDiscovery.Answer

    /// The time between two polls.
    private static let lookInterval = Duration.seconds(1)

    private let links: any NodeLinks
    private let discovery: NodeDiscovery
    private let buildClass: String
    private let allowsEmulation: Bool
    private let sleep: @Sendable (Duration) async throws -> Void
    private let state = Mutex(State())
    package let changes: AsyncStream<NodeChange>
    private let sender: AsyncStream<NodeChange>.Continuation

    package init(
        _ links: any NodeLinks, join: [PeerAddress], buildClass: String, allowsEmulation: Bool = true,
        sleep: @escaping @Sendable (Duration) async throws -> Void
    ) {
        self.links = links
        discovery = NodeDiscovery(links, join: join, sleep: sleep)
        self.buildClass = buildClass
        self.allowsEmulation = allowsEmulation
        self.sleep = sleep
        // Changes of membership; the coordinator takes each at once.
        (changes, sender) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    package func name(of number: UInt32) -> String? {
        state.withLock { state in state.nodes.first { $0.value.number.raw == number }?.key }
    }

    /// Nil while a node accepts work.
    package var outage: MeshOutage? {
        state.withLock { state in
            let nodes = state.nodes.filter(\.value.isPresent).map {
                MeshOutage.Node(name: $0.key, refusal: $0.value.refusal, classes: $0.value.classes)
            }
            return MeshOutage(nodes: nodes, failures: discovery.joinFailures, buildClass: buildClass)
        }
    }

    /// The present nodes, in the order of their names.
    package var holders: [NodePlace] {
        state.withLock { state in
            state.nodes.filter(\.value.isPresent).map { NodePlace(name: $0.key, address: $0.value.address) }
        }.sorted { $0.name < $1.name }
    }

    /// The nodes that may keep the build's record. A node that does not build its class must not see its log.
    package var recordKeepers: [NodePlace] {
        state.withLock { state in
            state.nodes.filter { $1.isPresent && $1.version >= RecordQuery.version && $1.classes.contains(buildClass) }
                .map { NodePlace(name: $0, address: $1.address) }
        }
    }

    /// Always the same one while its node is up, as a browser keeps a token for each address.
    package var dashboardURL: String? {
        state.withLock { $0.nodes.values.filter { $0.isPresent && !$0.dashboardURL.isEmpty }.map(\.dashboardURL).min() }
    }

    /// Ready stages that were not sent to any node.
    package var backlog: Int { state.withLock { $0.demand?.backlog ?? 0 } }

    /// Adds work other than stages to the backlog that nodes are told.
    package func countWaiting(_ change: Int) { state.withLock { $0.demand?.waiting += change } }

    package var hasNodeWithoutSlots: Bool { state.withLock { $0.nodes.values.contains { !$0.hasSlots } } }

    /// What the coordinator's own process takes on when no node is left, and when there is one again.
    package func whenAlone(_ own: (alone: NodeArrival, withOthers: NodeArrival)?) { state.withLock { $0.own = own } }

    /// The coordinator's own process beside the nodes that are there now; nil unless `whenAlone` was told.
    package var own: NodeArrival? { state.withLock { $0.ownArrival } }

    /// Reports to the nodes from now on; the result is to be told the build's backlog whenever it may have changed.
    ///
    /// - Parameter hasSiblings: whether the process runs other builds at the moment.
    package func reportDemand(of build: String, hasSiblings: @escaping @Sendable () -> Bool = { false })
        -> @Sendable (Int) -> Void
    {
        state.withLock { $0.demand = DemandShares(build: build) }
        return { backlog in
            let hasSiblings = hasSiblings()
            self.state.withLock { state in
                state.demand?.backlog = backlog
                state.demand?.hasSiblings = hasSiblings
            }
        }
    }

    /// The nodes that answer at once, also those that take no work; empty when none does.
    package func start(_ makeWorker: @escaping @Sendable (PeerAddress) -> any WorkerLink) async -> [NodeArrival] {
        links.hear { [weak self] in self?.lose($0.name, $0.reason) }
        state.withLock { $0.makeWorker = makeWorker }
        // One that is reached at two addresses has answered twice.
        let answers = Dictionary(await discovery.firstAnswers(ask).map { ($0.name, $0) }) { $1 }
        return answers.sorted { $0.key < $1.key }.compactMap { meet($0.value) }
    }

    /// Drops the workers, which refer back to this object.
    package func end() { state.withLock { ($0.makeWorker, $0.own) = (nil, nil) } }

    /// Runs `body` while the mesh is watched.
    package func watched<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask {
                await self.run()
                return nil
            }
            group.addTask { try await body() }
            while let value = try await group.next() {
                guard let value else { continue }
                group.cancelAll()
                return value
            }
            throw CancellationError()
        }
    }

    /// Watches until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            while (try? await sleep(Self.lookInterval)) != nil {
                for (address, listsMembers) in discovery.beginPolls(present: holders.map(\.address)) {
                    group.addTask {
                        let answer = await self.ask(address, listsMembers: listsMembers)
                        self.discovery.endPoll(of: address)
                        guard let answer else { return }
                        self.tell(answer)
                        await self.report(to: answer)
                    }
                }
            }
            group.cancelAll()
        }
        sender.finish()
    }

    private func tell(_ answer: Answer) {
        if let arrival = meet(answer, tellsOwn: true) { sender.yield(.joined(arrival)) }
    }

    private func report(to node: Answer) async {
        guard node.version >= BuildDemand.version, let demand = state.withLock({ $0.demand?.report(to: node.name) })
        else { return }
        let slots = try? await node.desk.report(demand)
        state.withLock { state in
            if state.nodes[node.name]?.isPresent == true { state.demand?.note(slots, from: node.name) }
        }
    }

    // MARK: Joining and leaving

    private func lose(_ name: String, _ reason: String) {
        let changes = state.withLock { state -> [NodeChange] in
            guard let known = state.nodes[name], known.isPresent else { return [] }
            let before = state.coverage
            state.nodes[name]?.isPresent = false
            state.demand?.note(nil, from: name)
            let handover = state.nodes[known.successor].map { NodeChange.handedOver(known.number, to: $0.number) }
            let own = state.ownArrival(after: before).map(NodeChange.joined)
            return [handover, .left(known.number, .lost, reason: reason), own].compactMap(\.self)
        }
        for change in changes { sender.yield(change) }
    }

    /// Nil when no node answers there.
    @Sendable private func ask(_ address: PeerAddress, listsMembers: Bool) async -> Answer? {
        do { return try await discovery.ask(address, listsMembers: listsMembers) } catch {
            let lost = state.withLock { $0.nodes.first { $1.isPresent && $1.address == address }?.key }
            if let lost, error is NodeTrouble { lose(lost, "\(error)") }
            return nil
        }
    }

    /// Gives the arrival of a node that takes work at every poll, since the coordinator may have dropped it meanwhile. A node
    /// that takes none arrives once, for its step cache.
    private func meet(_ answer: Answer, tellsOwn: Bool = false) -> NodeArrival? {
        let met = note(answer, tellsOwn: tellsOwn)
        // The link may have closed before the node was noted, and `lose` then ignored it.
        guard links.system.linkedNodes.contains(answer.name) else {
            lose(answer.name, "its connection closed during setup")
            return nil
        }
        return met
    }

    private func note(_ answer: Answer, tellsOwn: Bool) -> NodeArrival? {
        let card = answer.card
        let refusal = card.refusal(of: buildClass)
        let platforms = allowsEmulation ? card.platforms : card.platforms?.withoutEmulation
        let (number, isNew, drains, makeWorker, own) = state.withLock { state in
            let (before, isNew) = (state.coverage, state.nodes[answer.name] == nil)
            if isNew { state.next += 1 }
            var known =
                state.nodes[answer.name] ?? KnownNode(number: Scheduler.NodeID(state.next - 1), address: answer.address)
            let drains = known.isPresent && refusal != nil && known.refusal == nil
            (known.address, known.platforms) = (answer.address, platforms)
            (known.isPresent, known.refusal, known.version) = (true, refusal, answer.version)
            known.update(from: card)
            state.nodes[answer.name] = known
            return (known.number, isNew, drains, state.makeWorker, state.ownArrival(after: before))
        }
        if let refusal, drains { sender.yield(.left(number, .draining, reason: refusal)) }
        if let own, tellsOwn { sender.yield(.joined(own)) }
        let slots = refusal == nil ? card.slots(of: buildClass) : 0
        guard let makeWorker, slots > 0 || isNew else { return nil }
        return NodeArrival(
            id: number, name: answer.name,
            capacity: .init(
                run: slots, transfer: 0, memory: card.memoryBytes, busy: card.orders(inSlotsOf: buildClass),
                versions: ProtocolVersion.oldest...answer.version, capabilities: card.interpreters.rawValue),
            worker: makeWorker(answer.address), platforms: platforms)
    }
}
