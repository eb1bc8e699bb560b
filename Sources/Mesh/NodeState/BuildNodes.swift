// Presents the nodes of a mesh to one build.
package import Scheduling
package import Solver
import Synchronization

/// `BuildNodes` gives a build a worker for each node, and tells it in order which nodes join and leave. It offers this
/// process for work that no node can take.
package final class BuildNodes: Sendable {
    private struct State {
        var makeWorker: (@Sendable (NodePlace) -> any WorkerLink)?
        var own: (alone: NodeArrival, withOthers: NodeArrival)?
        var demand = Scheduler.Demand()
        var waiting = 0
    }

    let build: String
    /// As `ShippedRequest.groups`.
    package let groups: [String]
    private let mesh: MeshNodes
    private let state = Mutex(State())
    package let changes: AsyncStream<NodeChange>
    private let sender: AsyncStream<NodeChange>.Continuation

    package init(_ mesh: MeshNodes, build: String, groups: [String] = []) {
        self.groups = groups
        self.mesh = mesh
        self.build = build
        // The coordinator takes each change at once.
        (changes, sender) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    /// Sets the capacity of this process without any node, and beside nodes that can run everything.
    package func whenAlone(_ own: (alone: NodeArrival, withOthers: NodeArrival)?) { state.withLock { $0.own = own } }

    /// This process beside the nodes that are there now; nil without `whenAlone`.
    package var own: NodeArrival? { state.withLock { $0.own }.map(mesh.coverage.remainder) }

    /// Gives the present nodes, also those that take no work. `changes` follow from them until `end`.
    package func start(_ makeWorker: @escaping @Sendable (NodePlace) -> any WorkerLink) -> [NodeArrival] {
        state.withLock { $0.makeWorker = makeWorker }
        return mesh.subscribe(self).map { $0.arrival(makeWorker) }
    }

    /// Also drops the workers, which may refer back to this object.
    package func end() {
        mesh.unsubscribe(self)
        state.withLock { $0 = State() }
        sender.finish()
    }

    // MARK: Demand

    /// Ready stages that were not sent to any node.
    package var backlog: Int { state.withLock { $0.demand.backlog } }

    /// The backlog that nodes are told.
    var reportedBacklog: Int { state.withLock { $0.demand.backlog + $0.waiting } }

    /// Its slots in the mesh.
    var running: Int { state.withLock { $0.demand.running } }

    /// Counts work other than stages that waits for a worker.
    package func countWaiting(_ change: Int) { state.withLock { $0.waiting += change } }

    @Sendable package func note(_ demand: Scheduler.Demand) {
        state.withLock { $0.demand = demand }
        mesh.slotRequests.note(demand, of: build, in: groups, inbox: sender)
    }

    // MARK: Changes

    func tell(_ change: NodeChange) { sender.yield(change) }

    func tell(_ node: KnownNode) {
        if let makeWorker = state.withLock({ $0.makeWorker }) { tell(.joined(node.arrival(makeWorker))) }
    }

    func tell(_ coverage: MeshCoverage) {
        if let own = state.withLock({ $0.own }) { tell(.joined(coverage.remainder(for: own))) }
    }
}
