// The nodes that work for a client's build: found through any of them, watched until the build's end.
import MeshProtocol
import RPC
import Scheduling
package import Solver
import Stages
import Synchronization

/// Numbers for nodes, ways to their workers, and news of who came and went.
package final class MeshNodes: Sendable {
    private struct State {
        var nodes: [String: KnownNode] = [:]
        /// The coordinator's own process is 0.
        var next: UInt32 = 1
        var makeWorker: (@Sendable (PeerAddress) -> any WorkerLink)?
        var own: (alone: NodeArrival, withOthers: NodeArrival)?
        /// By address, why the node there does not answer.
        var troubles: [PeerAddress: any Error] = [:]
        /// Where nodes are, as one of them said last.
        var told: Set<PeerAddress> = []
        /// Who is asked at this moment: one that has fallen silent holds up nobody else.
        var asked: Set<PeerAddress> = []
        /// The address, as text, up to which it was everybody's turn.
        var lastAsked = ""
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

    /// What a node said of itself, and, if it was asked, where others are.
    private struct Answer {
        let name: String
        let address: PeerAddress
        let desk: NodeDesk
        let card: NodeCard
        let version: UInt32
        let others: [PeerAddress]
    }

    /// Between two looks at who is there.
    private static let lookInterval = Duration.seconds(1)
    /// A build begins without nodes that say nothing for so long after another one did; they join when they answer.
    private static let patience = Duration.seconds(1)
    /// Nodes that are asked at the same time: each costs a handshake.
    private static let asksMax = 32

    private let links: any NodeLinks
    private let join: [PeerAddress]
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
        self.join = join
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
            let failures = join.compactMap { address in state.troubles[address].map { (address, $0) } }
            return MeshOutage(nodes: nodes, failures: failures, buildClass: buildClass)
        }
    }

    /// Those that are there, in the order of their names.
    package var holders: [NodePlace] {
        state.withLock { state in
            state.nodes.filter(\.value.isPresent).map { NodePlace(name: $0.key, address: $0.value.address) }
        }.sorted { $0.name < $1.name }
    }

    /// Those that may keep the build's record. A node that does not build its class must not see its log.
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
        let answers = Dictionary(await firstAnswers().map { ($0.name, $0) }) { $1 }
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
                for (address, isTeller) in nextAsked() {
                    group.addTask {
                        let answer = await self.ask(address, isTeller: isTeller)
                        self.state.withLock { _ = $0.asked.remove(address) }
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

    // MARK: Who is there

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

    /// Those whose turn it is, of all that a node told of, and of them one that is there to tell again. Where they are too
    /// many for one look, the next one goes on with the others.
    private func nextAsked() -> [(PeerAddress, isTeller: Bool)] {
        state.withLock { state in
            let present = state.nodes.values.filter(\.isPresent).map(\.address)
            let free = state.told.union(present.isEmpty ? join : []).subtracting(state.asked)
                .sorted { "\($0)" < "\($1)" }
            let start = free.firstIndex { "\($0)" > state.lastAsked } ?? 0
            let next = (free[start...] + free[..<start]).prefix(max(Self.asksMax - state.asked.count, 0))
            if let last = next.last { state.lastAsked = "\(last)" }
            state.asked.formUnion(next)
            let teller = next.first(where: present.contains)
            return next.map { ($0, isTeller: teller == nil || $0 == teller) }
        }
    }

    private enum News {
        case answer(Answer?)
        /// Nothing came since there were so many answers.
        case silence(since: Int)
    }

    /// Whether everybody of whom the nodes tell has answered: who else is in the config is not there.
    private static func isWhole(_ answers: [Answer]) -> Bool {
        let found = Set(answers.compactMap { PeerAddress($0.card.peerAddress) })
        let told = Set(answers.flatMap(\.others))
        return !told.isEmpty && told.isSubset(of: found)
    }

    /// Asks everybody side by side: those of the config, then those of whom they tell. A node that says nothing is waited
    /// for only while none with slots has answered, and a little longer when others say that it is there.
    private func firstAnswers() async -> [Answer] {
        await withTaskGroup(of: News.self) { group in
            var (answers, waiting, met, open) = ([Answer](), join, Set(join), 0)
            func askNext() {
                while open < Self.asksMax, !waiting.isEmpty {
                    let address = waiting.removeFirst()
                    open += 1
                    group.addTask { .answer(await self.ask(address, isTeller: self.join.contains(address))) }
                }
            }
            askNext()
            while open > 0, !Self.isWhole(answers), let news = await group.next() {
                switch news {
                case .silence(let count):
                    if count == answers.count, answers.contains(where: { $0.card.slots > 0 }) { open = 0 }
                case .answer(let answer):
                    open -= 1
                    if let answer {
                        answers.append(answer)
                        waiting += answer.others.filter { met.insert($0).inserted }
                        let count = answers.count
                        group.addTask { [sleep] in
                            try? await sleep(Self.patience)
                            return .silence(since: count)
                        }
                    }
                    askNext()
                }
            }
            group.cancelAll()
            return answers
        }
    }

    /// Nil when nobody answers there.
    private func ask(_ address: PeerAddress, isTeller: Bool) async -> Answer? {
        do {
            let own = try await links.resolve(address)
            let (name, desk) = try await links.node(at: own)
            let rows = isTeller ? try await desk.members().rows : []
            // Last: what it says of the node's work is soon out of date.
            let card = try await desk.card()
            let others = rows.filter { $0.state == .alive || $0.state == .suspect }
                .compactMap { PeerAddress($0.peerAddress) }
            state.withLock { state in
                state.troubles[address] = nil
                if !others.isEmpty { state.told = Set(others) }
            }
            // Without a link it is lost in `meet`.
            let version = links.system.protocolVersion(of: name) ?? ProtocolVersion.oldest
            return Answer(name: name, address: own, desk: desk, card: card, version: version, others: others)
        } catch {
            let lost = state.withLock { state in
                if !Task.isCancelled { state.troubles[address] = error }
                return error is NodeTrouble ? state.nodes.first { $1.isPresent && $1.address == address }?.key : nil
            }
            if let lost { lose(lost, "\(error)") }
            return nil
        }
    }

    /// A node that is there, and its arrival if it takes work; told again and again, as a coordinator may have given one up
    /// for a while. One that takes none is told of once: it remembers what it made.
    private func meet(_ answer: Answer, tellsOwn: Bool = false) -> NodeArrival? {
        let met = note(answer, tellsOwn: tellsOwn)
        // Whoever hears of links that end may have heard of this one before the node was noted.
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
