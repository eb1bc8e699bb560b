// Stages that are made a second time: on nodes that are there, and not on one that is gone again and again.
import Digests
import MeshSimulation
import NodeState
import Reports
import Scheduling
import Solver
import Stages
import Synchronization
import Testing

@Suite struct `Stages that are made again` {
    /// Makes whatever it is given, until it is gone.
    private final class Maker: WorkerLink {
        private struct State {
            var made = 0
            var isGone = false
        }

        private let state = Mutex(State())

        var made: Int { state.withLock { $0.made } }
        func leave() { state.withLock { $0.isGone = true } }

        func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] { [:] }

        func perform(
            _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
            progress: @escaping @Sendable (StageProgress) -> Void
        ) async throws {
            if state.withLock({ $0.isGone }) { throw TransientNodeError("it is gone") }
            for (number, order) in shard.enumerated() {
                state.withLock { $0.made += 1 }
                let layer = LayerID(diffID: BlobDigest(of: Array("\(order.title)".utf8)), byteCount: 1)
                progress(.made(number, StageResult(layer: layer, pulledFrom: nil, duration: .zero)))
            }
        }
    }

    /// The client that publishes, two great nodes and a small one.
    private static func arrivals(_ makers: [Maker]) -> [NodeArrival] {
        zip(makers, [0, 8, 8, 1]).enumerated().map { number, node in
            NodeArrival(
                id: Scheduler.NodeID(UInt32(number)), name: number == 0 ? "" : "n\(number)",
                capacity: .init(run: node.1, transfer: number == 0 ? 1 : 0), worker: node.0)
        }
    }

    @Test func `go to the next node when one is gone`() throws {
        let project = DrawnProject(.unstaged("app", .base("alpine"), .run("a"), .run("b"), .run("c")))
        let verification = try Simulation.run(seed: 1) { clock in
            let world = SimulatedWorld(seed: 1, clock: clock, faults: .none)
            let makers = (0..<4).map { _ in Maker() }
            let coordinator = Solver.Coordinator(
                project.request(),
                world: Solver.Coordinator.World(
                    frontend: SimulatedProject(project, world, builder: "weft"), destination: .repo(EmptyRepo()),
                    nodes: Solver.Coordinator.Nodes(Self.arrivals(makers)), report: { _ in }, now: { world.moment }),
                isVerified: true)
            _ = await coordinator.run()
            // Those that have the most room, always.
            for maker in makers[1...2] where maker.made == 0 { maker.leave() }
            return await coordinator.verify { _ in [] }
        }
        #expect(verification.stages == 3)
        #expect(verification.different == 0)
    }
}
