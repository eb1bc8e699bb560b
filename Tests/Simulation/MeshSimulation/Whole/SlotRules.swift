// Checks that no slot is idle while a step waits and that no step starts twice, in a calm mesh of equal nodes.
import Digests
import Gossip
import Reports
import Stages
import Synchronization

final class SlotRules: Sendable {
    private struct State {
        /// By node, since when each free slot is idle, oldest first.
        var idle: [String: [Duration]] = [:]
        /// Since when steps and backlogs wait. A step that moves keeps its time.
        var waiting: [String: (what: String, since: Duration)] = [:]
        var started: Set<String> = []
    }

    /// One second, ten messages of 20 ms for a move, and three layers of 140 ms.
    private static let idleMax = Duration.milliseconds(1_000 + 10 * 20 + 3 * 140)

    private let world: SimulatedWorld
    private let state = Mutex(State())

    /// False where a story is to find idle slots: clients then do not hear that a step is queued.
    let reportsWaits: Bool

    init(_ world: SimulatedWorld, reportsWaits: Bool) {
        self.world = world
        self.reportsWaits = reportsWaits
    }

    private var now: Duration { world.clock.now.elapsed }

    private static func key(_ order: ExecRequest) -> String { order.digest?.hex ?? "\(order.title)" }

    func enqueue(_ order: ExecRequest, at node: HostedNode) {
        world.say("\(order.title) asks \(node.name) for a slot")
        let key = Self.key(order)
        state.withLock { $0.waiting[key] = $0.waiting[key] ?? ("\(order.title)", now) }
    }

    func note(backlog: Int, of build: String) {
        state.withLock {
            $0.waiting[build] = backlog == 0 ? nil : $0.waiting[build] ?? ("the backlog of \(build)", now)
        }
    }

    func start(_ order: ExecRequest, at node: HostedNode) {
        let isFirst = state.withLock { state in
            state.waiting[Self.key(order)] = nil
            state.idle[node.name.text]?.removeFirst()
            return state.started.insert(Self.key(order)).inserted
        }
        world.require(isFirst, "\(order.title) starts a second time, on \(node.name)")
    }

    func freeSlot(at node: HostedNode) { state.withLock { $0.idle[node.name.text, default: []].append(now) } }

    /// From before the first build until the task is cancelled, or the rule is broken.
    func watch(_ nodes: [HostedNode]) async {
        for node in nodes { for _ in 0..<node.slots { freeSlot(at: node) } }
        while (try? await world.clock.sleep(for: .milliseconds(20))) != nil {
            let seen = state.withLock { $0 }
            let slots = seen.idle.compactMap { node, times in times.first.map { (since: $0, node: node) } }
            guard let slot = slots.min(by: { $0 < $1 }),
                let step = seen.waiting.values.min(by: { ($0.since, $0.what) < ($1.since, $1.what) }),
                now - max(slot.since, step.since) > Self.idleMax
            else { continue }
            return world.require(
                false,
                "a slot of \(slot.node) has been idle since \(slot.since), and \(step.what) waits since \(step.since)")
        }
    }
}
