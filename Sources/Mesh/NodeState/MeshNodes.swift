// Tracks the nodes of a client's mesh.
import Digests
import MeshProtocol
import RPC
import Scheduling
import Solver
import Stages
import Synchronization

/// `MeshNodes` finds all nodes through any one of them, and polls them once for all builds of the process. It numbers
/// the nodes, and tells each `BuildNodes` which join and leave. It does so under its lock, to keep the order.
package final class MeshNodes: Sendable {
    private struct State {
        var nodes: [String: KnownNode] = [:]
        /// The coordinator's own process is 0.
        var next: UInt32 = 1
        /// Oldest first.
        var builds: [BuildNodes] = []
        var demand = DemandShares()
        var groups = GroupDemands()

        var coverage: MeshCoverage {
            nodes.values.filter { $0.isPresent && $0.refusal == nil }.reduce(into: MeshCoverage()) {
                $0.add($1.interpreters, $1.platforms)
            }
        }

        func tellCoverage(changedFrom before: MeshCoverage) {
            let now = coverage
            if now != before { for build in builds { build.tell(now) } }
        }
    }

    private typealias Answer = NodeDiscovery.Answer

    /// The time between two polls.
    private static let lookInterval = Duration.seconds(1)
    /// The builds that one poll tells of a node's load, in turns. Offers correct the placements of the others. Each has
    /// its turn within 8 polls, as a build that the node has refused waits for it.
    private static func loadListeners(of builds: Int) -> Int { min(builds, max(16, builds / 8 + 1)) }

    private let links: any NodeLinks
    private let discovery: NodeDiscovery
    private let buildClass: String
    private let allowsEmulation: Bool
    private let sleep: @Sendable (Duration) async throws -> Void
    private let state = Mutex(State())
    let slotRequests: SlotRequests

    package init(
        _ links: any NodeLinks, join: [PeerAddress], buildClass: String, allowsEmulation: Bool = true,
        sleep: @escaping @Sendable (Duration) async throws -> Void
    ) {
        self.links = links
        discovery = NodeDiscovery(links, join: join, sleep: sleep)
        self.buildClass = buildClass
        self.allowsEmulation = allowsEmulation
        self.sleep = sleep
        slotRequests = SlotRequests(links.system, buildClass: buildClass)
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
            state.nodes.filter { $1.isPresent && $1.classes.contains(buildClass) }
                .map { NodePlace(name: $0, address: $1.address) }
        }
    }

    /// The two nodes that keep a project's durations or an image's fingerprints, by rendezvous hashing. Nodes without slots
    /// go first: an autoscaler does not remove them.
    package func keepers(of name: String) -> [PeerAddress] {
        let able = state.withLock { Array($0.nodes.values) }.filter {
            $0.isPresent && $0.classes.contains(buildClass)
        }
        return able.map { (rank: ($0.hasSlots ? 1 : 0, BlobDigest(of: Array("\(name) \($0.name)".utf8))), node: $0) }
            .sorted { $0.rank < $1.rank }.prefix(2).map(\.node.address)
    }

    /// The nodes that read a remote cache for the build's class.
    package func cacheReaders(acceptingWork: Bool) -> [NodePlace] {
        state.withLock { Array($0.nodes.values) }
            .filter {
                $0.isPresent && $0.hasRemoteCache && $0.classes.contains(buildClass)
                    && (!acceptingWork || $0.refusal == nil)
            }
            .map { NodePlace(name: $0.name, address: $0.address) }
    }

    /// Always the same one while its node is up, as a browser keeps a token for each address.
    package var dashboardURL: String? {
        state.withLock { $0.nodes.values.filter { $0.isPresent && !$0.dashboardURL.isEmpty }.map(\.dashboardURL).min() }
    }

    package var hasNodeWithoutSlots: Bool { state.withLock { $0.nodes.values.contains { !$0.hasSlots } } }

    package var buildCount: Int { state.withLock { $0.builds.count } }

    var coverage: MeshCoverage { state.withLock { $0.coverage } }

    /// Gives the present nodes, in the order of their names.
    func subscribe(_ build: BuildNodes) -> [KnownNode] {
        state.withLock { state in
            state.builds.append(build)
            return state.nodes.values.filter(\.isPresent).sorted { $0.name < $1.name }
        }
    }

    func unsubscribe(_ build: BuildNodes) { state.withLock { $0.builds.removeAll { $0 === build } } }

    /// Finds the nodes that answer at once. Called once, before `watched`.
    package func discover() async {
        links.hear { [weak self] in self?.lose($0.name, $0.reason) }
        // One that is reached at two addresses has answered twice.
        let answers = Dictionary(await discovery.firstAnswers(ask).map { ($0.name, $0) }) { $1 }
        for (_, answer) in answers.sorted(by: { $0.key < $1.key }) { meet(answer) }
    }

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
    private func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.slotRequests.run { self.name(of: $0.raw) } }
            while (try? await sleep(Self.lookInterval)) != nil {
                for (address, listsMembers) in discovery.beginPolls(present: holders.map(\.address)) {
                    group.addTask {
                        let answer = await self.ask(address, listsMembers: listsMembers)
                        self.discovery.endPoll(of: address)
                        guard let answer else { return }
                        self.meet(answer)
                        await self.report(to: answer)
                    }
                }
            }
            group.cancelAll()
        }
    }

    private func report(to node: Answer) async {
        let reports = state.withLock { state in
            state.demand.reports(to: node.name, of: state.builds.map { ($0.build, $0.reportedBacklog) })
                .filter { state.demand.isDue($0, at: node.name, slots: state.builds.first?.running ?? 0) }
        }
        for report in reports {
            let slots = try? await node.desk.report(report)
            state.withLock { if $0.nodes[node.name]?.isPresent == true { $0.demand.note(slots, from: node.name) } }
        }
        let groups = state.withLock { state in
            guard state.nodes[node.name]?.hasSlots == true else { return [BuildDemand]() }
            let slots = state.builds.flatMap { build in build.groups.prefix(1).map { ($0, build.running) } }
            return state.groups.reports(to: node.name, of: Dictionary(slots, uniquingKeysWith: +))
        }
        for report in groups {
            let slots = try? await node.desk.report(report)
            state.withLock { $0.groups.note(slots, for: report.build, from: node.name) }
        }
    }

    // MARK: Joining and leaving

    private func lose(_ name: String, _ reason: String) {
        state.withLock { state in
            guard let known = state.nodes[name], known.isPresent else { return }
            let before = state.coverage
            state.nodes[name]?.isPresent = false
            state.demand.note(nil, from: name)
            state.groups.forget(name)
            for build in state.builds {
                if let heir = state.nodes[known.successor] { build.tell(.handedOver(known.number, to: heir.number)) }
                build.tell(.left(known.number, .lost, reason: reason))
            }
            state.tellCoverage(changedFrom: before)
        }
    }

    /// Nil when no node answers there.
    @Sendable private func ask(_ address: PeerAddress, listsMembers: Bool) async -> Answer? {
        do { return try await discovery.ask(address, listsMembers: listsMembers) } catch {
            let lost = state.withLock { $0.nodes.first { $1.isPresent && $1.address == address }?.key }
            if let lost, error is TransientNodeError { lose(lost, "\(error)") }
            return nil
        }
    }

    private func meet(_ answer: Answer) {
        state.withLock { note(answer, in: &$0) }
        // The link may have closed before the node was noted, and `lose` then ignored it.
        if !links.system.linkedNodes.contains(answer.name) { lose(answer.name, "its connection closed during setup") }
    }

    /// A node that takes work arrives again and again, since a coordinator may have dropped it meanwhile. A node that takes
    /// none arrives once, for its step cache.
    private func note(_ answer: Answer, in state: inout State) {
        let before = state.nodes[answer.name]
        var node = before ?? KnownNode(number: Scheduler.NodeID(state.next), name: answer.name, address: answer.address)
        if before == nil { state.next += 1 }
        let isChanged = node.update(from: answer, for: buildClass, allowsEmulation: allowsEmulation)
        let listeners = isChanged ? state.builds.count : Self.loadListeners(of: state.builds.count)
        node.cursor += listeners
        let coverage = isChanged ? state.coverage : nil
        state.nodes[answer.name] = node
        if let refusal = node.refusal, let before, before.isPresent, before.refusal == nil {
            for build in state.builds { build.tell(.left(node.number, .draining, reason: refusal)) }
        }
        if let coverage { state.tellCoverage(changedFrom: coverage) }
        guard node.capacity.run > 0 || before == nil else { return }
        for turn in node.cursor - listeners..<node.cursor { state.builds[turn % state.builds.count].tell(node) }
    }
}
