// A repo that has no stages and accepts every publication.
import Digests
import MeshSimulation
import Solver
import Stages

struct EmptyRepo: StageRepo {
    func tags() async throws -> [String] { [] }
    func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage? { nil }
    func rejectBroken() async throws -> Bool { false }
    func describe(_ id: StageID) async throws -> PublishedStage? { nil }
    func index(_ request: IndexRequest) async throws -> IndexOutcome? { nil }
    func keep(_ images: [KeptImage]) async throws {}

    func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        PublishOutcome(
            published: Registry.published(StageID(digest: order.digest, timestamp: 1)), isAdopted: false,
            layers: order.content.layers, pulledFrom: nil, duration: .zero)
    }
}
