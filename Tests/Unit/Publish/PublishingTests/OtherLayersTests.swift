// Two builds that made one stage with different layers: the second uses what the first published.
import Digests
import MeshSimulation
import Stages
import Testing

@Suite struct `A stage whose layers another build made otherwise` {
    @Test func `is used, with a warning that has both digests`() throws {
        let (isAdopted, warnings) = try CalmStory.tell { registry in
            func publish(_ builder: String) async throws -> Bool {
                let layer = LayerID(diffID: BlobDigest(of: Array(builder.utf8)), byteCount: 1)
                let order = CalmStory.order("a", layers: [layer])
                return try await SimulatedBuilder(calm: builder, registry).publish(order).isAdopted
            }
            _ = try await publish("a")
            return (try await publish("b"), registry.world.lines.filter { $0.contains("warning") })
        }
        #expect(isAdopted && warnings.count == 1)
        #expect(
            Set(warnings.joined().split(separator: " ").filter { $0.hasPrefix("sha256:") }.map { $0.prefix(71) }).count
                == 2)
    }
}
