// Nodes beside the coordinator's own: they share layers, die, come back and drain while a build runs.
import Digests
package import Scheduling
package import Solver
import Stages
import Synchronization

/// What was counted on went with a node.
package struct SimulatedLoss: RetryableFailure, CustomStringConvertible {
    package let description: String
}

package final class SimulatedMesh: Sendable {
    /// A run of a stage, and whether its result counts.
    private struct Start {
        let number: Int
        let node: Scheduler.NodeID
        /// How often the node had died.
        let deaths: Int
        /// It failed, or was stopped.
        var isInVain = false
    }

    private struct State {
        var held: [Scheduler.NodeID: Set<BlobDigest>] = [:]
        var dead: Set<Scheduler.NodeID> = []
        var deaths: [Scheduler.NodeID: Int] = [:]
        /// By the stage's digest and what it was made on.
        var starts: [String: [Start]] = [:]
        var startCount = 0
    }

    let world: SimulatedWorld
    package let changes: AsyncStream<NodeChange>
    private let sender: AsyncStream<NodeChange>.Continuation
    private let state = Mutex(State())
    private let copiesMax: Int
    /// Nil where cache mounts have no files, and are only warm or cold.
    let caches: SimulatedCaches?

    /// - Parameter copiesMax: other nodes that may make what one makes: where stages are known to take too long.
    package init(_ world: SimulatedWorld, copiesMax: Int = 0, caches: SimulatedCaches? = nil) {
        self.world = world
        self.copiesMax = copiesMax
        self.caches = caches
        // A story makes some dozens of changes.
        (changes, sender) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    func isDead(_ node: Scheduler.NodeID) -> Bool { state.withLock { $0.dead.contains(node) } }

    func add(_ layer: BlobDigest, at node: Scheduler.NodeID) {
        state.withLock { _ = $0.held[node, default: []].insert(layer) }
    }

    /// Brings the layers of `contents` to a node from those who are said to have them.
    func fetch(
        _ contents: [StageContent], holders: [BlobDigest: [Scheduler.NodeID]], to node: Scheduler.NodeID, _ what: String
    ) async throws {
        for layer in contents.flatMap(\.layers).map(\.diffID) {
            if state.withLock({ $0.held[node]?.contains(layer) ?? false }) { continue }
            try await world.pass(longest: 40)
            let isThere = state.withLock { state in
                holders[layer, default: []].contains {
                    !state.dead.contains($0) && state.held[$0]?.contains(layer) ?? false
                }
            }
            guard isThere else { throw SimulatedLoss(description: "\(what): nobody has a layer of it") }
            add(layer, at: node)
        }
    }

    // MARK: Starts

    /// Nothing begins that a node which lives makes, or has made, but for copies. Answers the number of the start.
    func begin(_ order: ExecRequest, _ digest: StageDigest, at node: Scheduler.NodeID) -> Int {
        let key = world.key(of: order, digest)
        let (number, others) = state.withLock { state in
            state.startCount += 1
            let others = state.starts[key, default: []].filter { start in
                !start.isInVain && !state.dead.contains(start.node)
                    && start.deaths == state.deaths[start.node, default: 0]
            }
            state.starts[key, default: []].append(
                Start(number: state.startCount, node: node, deaths: state.deaths[node, default: 0]))
            return (state.startCount, others.map(\.node.raw))
        }
        world.require(others.count <= copiesMax, "\(order.title) begins on \(node.raw), and \(others) made it or does")
        return number
    }

    func endInVain(_ number: Int, _ order: ExecRequest, _ digest: StageDigest) {
        let key = world.key(of: order, digest)
        state.withLock { state in
            guard let place = state.starts[key]?.firstIndex(where: { $0.number == number }) else { return }
            state.starts[key]?[place].isInVain = true
        }
    }

    // MARK: What happens to nodes

    /// The node is gone with its disk; the coordinator hears of it after some time.
    package func crash(_ node: Scheduler.NodeID) async {
        world.say("node \(node.raw) dies")
        state.withLock { state in
            state.dead.insert(node)
            state.deaths[node, default: 0] += 1
            state.held[node] = []
        }
        try? await world.clock.sleep(for: .milliseconds(world.below(3_000)))
        sender.yield(.left(node, .lost, reason: "it does not answer"))
    }

    package func drain(_ node: Scheduler.NodeID) {
        world.say("node \(node.raw) drains")
        sender.yield(.left(node, .draining, reason: "it was asked to"))
    }

    /// One of the nodes that the build asks may have an idle slot.
    func offerSlot(for demand: Scheduler.Demand) {
        guard !demand.wanted.isEmpty, world.chance(50) else { return }
        sender.yield(.offered(SlotOffer(node: demand.wanted[world.below(demand.wanted.count)]) {}))
    }

    package func join(_ arrival: NodeArrival) {
        world.say("node \(arrival.id.raw) joins")
        state.withLock { _ = $0.dead.remove(arrival.id) }
        sender.yield(.joined(arrival))
    }
}
