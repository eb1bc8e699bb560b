// Adds werf's secondary repos to a build's own repo.
import BlobStore
package import Digests
import Images
import Layers
package import Ledgers
import Registry
package import Reports
package import Solver
package import Stages
import Synchronization
import Tasks

/// A stage that is chosen in a secondary repo is copied to the own repo first, and nothing is written to a secondary
/// one. A secondary repo that does not answer has no stages, and the build goes on.
package final class RepoWithSecondaries: RejectingRepo {
    private let own: any AdoptingRepo
    private let others: [SecondaryRepo]
    private let report: @Sendable (BuildEvent) -> Void
    /// What the own repo had when the build chose its stages.
    private let listed = Mutex<Set<String>>([])

    package init(
        _ own: any AdoptingRepo, _ others: [SecondaryRepo],
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.own = own
        self.others = others
        self.report = report
    }

    /// Repos that are listed at once.
    private static let listedAtOnce = 8

    package func tags() async throws -> [String] {
        let tags = try await own.tags()
        listed.withLock { $0 = Set(tags) }
        return tags
    }

    package func secondaryTags() async throws -> [[String]] {
        try await mapBounded(others, atOnce: Self.listedAtOnce) { [report] other in
            do {
                return try await other.tags()
            } catch  where Self.isOfImage(error) {
                report(.warning("the secondary repo \(other.name) is not used in this build: \(error)"))
                return []
            }
        }
    }

    package func describe(_ id: StageID) async throws -> PublishedStage? { try await own.describe(id) }

    package func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage? {
        guard repo > 0 else { return try await own.inspect(id, in: 0) }
        let other = others[repo - 1]
        return try await unlessUnusable(id, of: other) { try await own.inspect(id, of: other) }
    }

    package func adopt(_ id: StageID, from repo: Int, selection: Selection, isAncestor: @escaping AncestryCheck)
        async throws -> PublishedStage?
    {
        let other = others[repo - 1]
        let listed = listed.withLock { $0 }
        let stage = try await unlessUnusable(id, of: other) {
            try await own.adopt(id, from: other, selection: selection, isAncestor: isAncestor, beside: listed)
        }
        if stage != nil { report(.detail("copied the stage \(id) from the secondary repo \(other.name)")) }
        return stage
    }

    private func unlessUnusable(
        _ id: StageID, of other: SecondaryRepo, _ work: () async throws -> PublishedStage?
    ) async throws -> PublishedStage? {
        do {
            return try await work()
        } catch  where Self.isOfImage(error) {
            report(.warning("the stage \(id) of the secondary repo \(other.name) can't be copied: \(error)"))
            return nil
        }
    }

    /// It concerns one image, there or on its way: the stage is built instead.
    private static func isOfImage(_ error: any Error) -> Bool {
        switch error {
        case is RegistryError, is ImageError, is UnusableStage, is StoreError, is LayerError: true
        default: false
        }
    }

    package var importTags: (any ImportTags)? { own.importTags }
    package func otherTags() async -> Set<String> { await own.otherTags() }
    package func publish(_ order: PublishRequest) async throws -> PublishOutcome { try await own.publish(order) }
    package func rejectNoted() async throws -> Bool { try await own.rejectNoted() }
    package func rejectBroken() async throws -> Bool { try await own.rejectBroken() }
    package func index(_ request: IndexRequest) async throws -> IndexOutcome? { try await own.index(request) }
    package func keep(_ images: [KeptImage]) async throws { try await own.keep(images) }
    package func reject(_ id: StageID, reason: String) async throws { try await own.reject(id, reason: reason) }
    package func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? {
        try await own.sweep(records, after: last)
    }
}
