// A tag that is listed and holds nothing: its publisher may be in the middle of making it.
import Digests
import MeshSimulation
import Solver
import Testing

@testable import Publishing

@Suite struct `A tag that is listed and holds nothing` {
    /// Whether who plans uses it, and whether it is rejected, when it gets its manifest after `delay`.
    private static func end(delay: Duration) throws -> (isUsed: Bool, isRejected: Bool) {
        try CalmStory.tell { registry in
            let id = StageID(digest: StageDigest(of: ["a"]), timestamp: registry.world.milliseconds)
            let digest = BlobDigest(of: [1])
            let summary = StageSummary(
                manifestDigest: digest, configDigest: digest, createdAt: nil, byteCount: 1, labels: [:], diffIDs: [],
                boot: nil)
            registry.push(SimulatedRegistry.Image(summary: summary, manifestBytes: [1]))
            registry.beginTag(id)
            async let described = SimulatedBuilder(calm: "a", registry).describe(id)
            try await registry.world.clock.sleep(for: delay)
            registry.put(digest, at: id)
            let isUsed = try await described != nil
            return (isUsed, registry.listed().contains(id.description + TagListing.rejectedSuffix))
        }
    }

    /// The early ones fall between the questions of who plans.
    @Test(arguments: [1, 20, 40, 60, 80, 100, 150, 4_000]) func `is used when it is finished soon`(milliseconds: Int)
        throws
    {
        let (isUsed, isRejected) = try Self.end(delay: .milliseconds(milliseconds))
        #expect(isUsed && !isRejected)
    }

    @Test func `is rejected when it stays so`() throws {
        let (isUsed, isRejected) = try Self.end(delay: .seconds(60))
        #expect(!isUsed && isRejected)
    }
}
