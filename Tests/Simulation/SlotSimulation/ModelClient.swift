// A client of the model, which drives a real `Scheduler` as `Coordinator`, `StageMoves` and `SlotRequests` do.
import Scheduling

final class ModelClient {
    struct Order {
        let client: ModelClient
        let node: Scheduler.NodeID
        let attempt: Scheduler.Attempt
        /// What is left of its shard.
        var stages: [Scheduler.StageIndex]

        var step: String { "\(client.name) \(stages[0].raw)" }
        var duration: Int64 { client.durations[Int(stages[0].raw)] }
    }

    final class Request {
        let client: ModelClient
        let node: ModelNode
        var ticket: UInt64 = 0

        init(of client: ModelClient, to node: ModelNode) {
            self.client = client
            self.node = node
        }
    }

    /// As `NodeDiscovery.asksMax`.
    private static let pollsMax = 32

    let name: String
    private let id = Scheduler.BuildID(0)
    private unowned let mesh: ModelMesh
    private var scheduler: Scheduler
    private var durations: [Int64] = []
    /// By node, the request that has had no offer yet.
    private var open: [Request?]
    private var accepted: [Scheduler.StageIndex: Request] = [:]
    private var polls = 0
    private var isRunning = true

    init(_ name: String, in mesh: ModelMesh) {
        self.name = name
        self.mesh = mesh
        scheduler = mesh.discovered
        open = mesh.nodes.map { _ in nil }
        mesh.count(2 * mesh.nodes.count, .polls)
    }

    /// - Parameter chains: for each image the durations of its steps, which the scheduler is not told.
    func build(_ chains: [[Int64]]) {
        durations = chains.flatMap(\.self)
        var batch = Scheduler.StageBatch()
        for chain in chains {
            let work = Scheduler.StageWork(home: mesh.nodes[mesh.below(mesh.nodes.count)].id, chainable: true)
            var parents: [Scheduler.StageIndex] = []
            for _ in chain { parents = [batch.append(work, parents: parents)] }
        }
        step(.buildAdded(id, Scheduler.BuildLimits()))
        step(.stagesAdded(id, batch))
        step(.sealed(id))
        mesh.every(250) { [self] in
            step(.tick)
            updateRequests()
            return isRunning
        }
        mesh.every(1_000, poll)
    }

    /// Each poll is two calls: for the card, and with the demand.
    private func poll() -> Bool {
        for _ in 0..<min(Self.pollsMax, mesh.nodes.count) where isRunning {
            step(mesh.nodes[polls % mesh.nodes.count].arrival)
            mesh.count(4, .polls)
            polls += 1
        }
        return isRunning
    }

    @discardableResult
    private func step(_ event: Scheduler.Event) -> [Scheduler.Effect] {
        let effects = scheduler.step(event, now: mesh.moment)
        for effect in effects {
            switch effect {
            case .assign(_, let shard, let node, let attempt):
                let order = Order(client: self, node: node, attempt: attempt, stages: Array(shard))
                mesh.send(.orders) { self.mesh.nodes[Int(node.raw)].perform(order) }
            case .recall(_, _, let node, let attempt):
                mesh.call(.recalls) { self.mesh.nodes[Int(node.raw)].recall(attempt, of: self) }
            case .ended:
                isRunning = false
                mesh.openBuilds -= 1
            case .stop, .skipped, .failed: preconditionFailure("nothing fails in the model")
            }
        }
        return effects
    }

    func hear(_ wait: Scheduler.Wait, of order: Order) {
        step(.waiting(id, order.node, order.attempt, wait))
        cancel(accepted.removeValue(forKey: order.stages[0]))
    }

    func finish(_ order: Order, _ outcome: Scheduler.Outcome) {
        let stage = order.stages[0]
        for case .assign(_, let shard, let node, _) in step(.finished(id, stage, order.node, order.attempt, outcome))
        where shard[0] == stage && node == accepted[stage]?.node.id { return }
        cancel(accepted.removeValue(forKey: stage))
    }

    // MARK: Offers

    func accepts(_ request: Request) -> Bool {
        let node = Int(request.node.id.raw)
        guard open[node] === request else { return false }
        open[node] = nil
        defer { updateRequests() }
        for case .recall(_, let stage, _, _) in step(.offered(id, request.node.id)) {
            cancel(accepted.updateValue(request, forKey: stage))
            return true
        }
        // The reply that ends the request.
        mesh.count(1, .requests)
        return false
    }

    private func updateRequests() {
        let demand = scheduler.demand(of: id)
        var isWanted = open.map { _ in false }
        for node in demand.wanted { isWanted[Int(node.raw)] = true }
        for node in open.indices where isWanted[node] == (open[node] == nil) {
            cancel(open[node].take())
            guard isWanted[node] else { continue }
            let request = Request(of: self, to: mesh.nodes[node])
            open[node] = request
            mesh.send(.requests) { [running = demand.running] in request.node.add(request, running: running) }
        }
    }

    private func cancel(_ request: Request?) {
        if let request { mesh.send(.requests) { request.node.remove(request) } }
    }
}
