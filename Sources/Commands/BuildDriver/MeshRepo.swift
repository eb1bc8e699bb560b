// The repo of a build on a mesh.
import Digests
import LedgerRPC
import Ledgers
import Publishing
import Reports
import Scheduling
import Solver
import Stages

/// A repo that is told where the layers are of what it publishes, and asks the mesh for stages before the registry.
struct MeshRepo: RejectingRepo {
    let repo: any RejectingRepo
    let note: @Sendable ([BlobDigest: [Scheduler.NodeID]]) -> Void
    let ledger: LinkLedger?
    /// Nil without a ledger.
    let summaries: MeshSummaries?

    var importTags: (any ImportTags)? { repo.importTags }
    func otherTags() async -> Set<String> { await repo.otherTags() }
    func tags() async throws -> [String] {
        let tags = try await repo.tags()
        summaries?.note(tags: tags)
        return tags
    }
    func describe(_ id: StageID) async throws -> PublishedStage? {
        if let known = try await summaries?.describe(id) { return known }
        return try await repo.describe(id)
    }
    func secondaryTags() async throws -> [[String]] { try await repo.secondaryTags() }
    func inspect(_ id: StageID, in place: Int) async throws -> PublishedStage? { try await repo.inspect(id, in: place) }
    func adopt(_ id: StageID, from place: Int, selection: Selection, isAncestor: @escaping AncestryCheck) async throws
        -> PublishedStage?
    {
        try await repo.adopt(id, from: place, selection: selection, isAncestor: isAncestor)
    }
    func rejectNoted() async throws -> Bool { try await repo.rejectNoted() }
    func rejectBroken() async throws -> Bool { try await repo.rejectBroken() }
    func index(_ request: IndexRequest) async throws -> IndexOutcome? { try await repo.index(request) }
    func keep(_ images: [KeptImage]) async throws { try await repo.keep(images) }
    func reject(_ id: StageID, reason: String) async throws { try await repo.reject(id, reason: reason) }
    func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? {
        try await repo.sweep(records, after: last)
    }

    func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        note(order.holders)
        // The first publication needs the epoch after its uploads, and meets any error again.
        async let _ = try? ledger?.epoch()
        let outcome = try await repo.publish(order)
        summaries?.note(published: outcome.published.id)
        return outcome
    }
}
