// The second choice among stages of one digest that hold the files of different commits.
import Digests
import MeshSimulation
import Solver
import Stages
import TestSupport
import Testing

@testable import Publishing

@Suite struct `Stages of branches` {
    private static func order(at commit: String) -> PublishRequest {
        let (plain, head) = (CalmStory.order("a"), MappingCommit(id: commit))
        var order = PublishRequest(
            stage: plain.stage, title: plain.title, digest: plain.digest, content: plain.content,
            labels: head.labels(of: Branches.mapping), parent: nil)
        order.selection.commits = [Branches.mapping: head]
        order.isAncestor = { Branches.isAncestor($0.commit, of: $0.head) }
        return order
    }

    @Test func `are adopted only by descendants`() throws {
        let ids = try CalmStory.tell { registry in
            var ids: [StageID] = []
            for commit in ["0.1", "0.2", "0.2.3", "0.1.2.4", "0"] {
                ids.append(try await SimulatedBuilder(calm: "b", registry).publish(Self.order(at: commit)).0.id)
            }
            return ids
        }
        #expect(ids.compactMap(ids.firstIndex) == [0, 1, 1, 0, 4])
    }

    @Test(arguments: ["0", "0.2"]) func `keep out a copy only when they are ancestors`(published: String) throws {
        let adopted = try CalmStory.tell { registry in
            let (own, order) = (Set(registry.listed()), Self.order(at: "0.1"))
            let older = StageID(digest: order.digest, timestamp: registry.world.milliseconds - 1)
            _ = try await SimulatedBuilder(calm: "a", registry).publish(Self.order(at: published))
            return try await SimulatedBuilder(calm: "b", registry).adopt(older, beside: own, for: order)
        }
        #expect((adopted == nil) == (published == "0"))
    }

    @Test(.tags(.slow)) func `that are built at once never get each other's files`() {
        Seeds.check(Seeds.first(30)) { SeededStory.publishingBranches.trouble(seed: $0) }
    }

    @Test func `are seen to be mixed up when the second choice ignores ancestry`() {
        var open = ["records no ancestor", "has files of"]
        for seed in UInt64(0)..<30 where !open.isEmpty {
            var random = SeededGenerator(seed: seed)
            var story = PublishingStory.drawnOnBranches(&random)
            story.publisher = { WithoutAncestry(builder: $0) }
            let world = try? Simulation.run(seed: seed) { [story] clock in await story.tell(seed: seed, clock) }
            open.removeAll { text in world?.violations.contains { $0.contains(text) } ?? false }
        }
        #expect(open == [])
    }
}

/// The first lookup keeps the rule.
private struct WithoutAncestry: Publisher {
    let builder: SimulatedBuilder

    func tags() async throws -> [String] { try await builder.tags() }
    func describe(_ id: StageID) async throws -> PublishedStage? { try await builder.describe(id) }
    func publish(_ order: PublishRequest) async throws -> (PublishedStage, isAdopted: Bool) {
        var order = order
        order.selection.commits = [:]
        return try await builder.publish(order)
    }
}
