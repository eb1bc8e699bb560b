// A repo beside which others are looked at (werf's secondary repos): a stage of theirs that is chosen is copied first.
package import BlobStore
package import Digests
package import Images
import Layers
package import Ledgers
package import Registry
package import Reports
package import Solver
package import Stages
import Synchronization
import Tasks

/// Nothing is written to the secondary repos. One that does not answer has no stages, and the build goes on.
package final class RepoWithSecondaries: RejectingRepo {
    private let own: any AdoptingRepo
    private let others: [SecondaryRepo]
    private let now: @Sendable () -> Int64
    private let report: @Sendable (BuildEvent) -> Void
    private let offered = Mutex(OfferedStages())

    package init(
        _ own: any AdoptingRepo, _ others: [SecondaryRepo], now: @escaping @Sendable () -> Int64,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.own = own
        self.others = others
        self.now = now
        self.report = report
    }

    /// Repos that are listed at once.
    private static let listedAtOnce = 8

    package func tags() async throws -> [String] {
        let time = now()
        async let listings = mapBounded(others, atOnce: Self.listedAtOnce) { [report] other in
            do {
                return TagListing(try await other.tags(), now: time)
            } catch let error as RegistryError {
                report(.warning("the secondary repo \(other.name) is not used in this build: \(error)"))
                return TagListing()
            }
        }
        let tags = try await own.tags()
        let offered = OfferedStages(beside: TagListing(tags, now: time), try await listings)
        self.offered.withLock { $0 = offered }
        return tags + offered.tags
    }

    package func describe(_ id: StageID) async throws -> PublishedStage? {
        let offered = offered.withLock { $0 }
        guard let place = offered.place(of: id) else { return try await own.describe(id) }
        let other = others[place]
        do {
            guard let stage = try await own.adopt(id, from: other.images, beside: offered.own) else { return nil }
            report(.detail("copied the stage \(id) from the secondary repo \(other.name)"))
            return stage
        } catch {
            guard Self.isOfImage(error) else { throw error }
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

    /// The image of a stage that only a secondary repo has; nil for others. For those who look and copy nothing.
    package func offeredImage(_ id: StageID) async throws -> BaseImage? {
        guard let place = offered.withLock({ $0.place(of: id) }) else { return nil }
        return try await others[place].images.image(of: id)
    }

    package func publish(_ order: PublishOrder) async throws -> PublishOutcome { try await own.publish(order) }
    package func keep(_ images: [KeptImage]) async throws { try await own.keep(images) }
    package func reject(_ id: StageID, reason: String) async throws { try await own.reject(id, reason: reason) }
    package func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? {
        try await own.sweep(records, after: last)
    }
}

/// A repo that is only read.
package struct SecondaryRepo: Sendable {
    let name: String
    let images: RegistryImages
    let tags: @Sendable () async throws -> [String]

    package init(_ repository: RepositoryName, client: RegistryClient, store: Store) {
        name = repository.description
        images = RegistryImages(client: client, repository: repository, store: store)
        tags = { try await client.tagsOrNone(of: repository) }
    }
}
