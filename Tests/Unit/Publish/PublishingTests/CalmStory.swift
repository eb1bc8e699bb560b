// A repo in which nothing fails, for stories of a few stages.
import Digests
import LedgerTesting
import MeshSimulation
import Solver
import Stages

enum CalmStory {
    /// What `story` says.
    static func tell<Value: Sendable>(
        _ story: @escaping @Sendable (SimulatedRegistry) async throws -> Value
    ) throws -> Value {
        let end: Result<Value, any Error> = try Simulation.run(seed: 1) { clock in
            let world = SimulatedWorld(seed: 1, clock: clock, faults: .none)
            do { return .success(try await story(.drawn(1, world, LedgerFaults()))) } catch { return .failure(error) }
        }
        return try end.get()
    }

    static func order(
        _ name: String, on parent: StageID? = nil, from source: StageID? = nil, layers: [LayerID] = []
    ) -> PublishRequest {
        PublishRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "app", name: name, text: "", place: ""),
            digest: StageDigest(of: [name]),
            content: StageContent(root: parent.map { .published($0) } ?? .scratch, layers: layers),
            labels: [:], parent: parent, sources: source.map { [$0] } ?? [])
    }
}

extension SimulatedBuilder {
    /// One whose clock is right.
    init(calm name: String, _ registry: SimulatedRegistry) { self.init(name, registry, offset: 0) }
}
