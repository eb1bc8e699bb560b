// Reads the stages of a repo for `weft stages copy`, and fetches their blobs (StagesCopy.md).
package import BlobStore
import Digests
package import Fetching
package import Images
package import Registry
package import Reports
import Solver
import SystemPackage
import Tasks

package struct StageCopier: Sendable {
    /// The stages of some images.
    package struct Choice: Sendable {
        /// The source must have these tags.
        package var images: Set<String> = []
        /// The stages below the images, which are copied if the source has them.
        package var stages: Set<String> = []

        package init() {}
    }

    let client: RegistryClient
    let store: Store
    let fetcher: LayerFetcher
    let concurrency: Int
    let report: @Sendable (BuildEvent) -> Void

    package init(
        client: RegistryClient, store: Store, fetcher: LayerFetcher, concurrency: Int,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.client = client
        self.store = store
        self.fetcher = fetcher
        self.concurrency = concurrency
        self.report = report
    }

    /// Leaves out rejected stages, and those that a cleanup deletes meanwhile.
    ///
    /// - Parameter choice: nil for all stages.
    package func read(_ repository: RepositoryName, only choice: Choice?) async throws -> StageSet {
        let names = Set(try await client.tags(of: repository))
        var tags = names.filter { TagListing.isStageOrIndex($0) && !names.contains($0 + TagListing.rejectedSuffix) }
        if let choice { tags.formIntersection(choice.images.union(choice.stages)) }
        let stages = try await mapBounded(tags.sorted(), atOnce: concurrency) { tag -> StageSet.Stage? in
            do {
                return try await stage(tag, of: repository)
            } catch let error as RegistryError where error.isNotFound {
                report(.warning("\(repository):\(tag) is not copied: \(error)"))
                return nil
            } catch  where error is ImageError || error is UnusableStage {
                throw PublishingError("\(repository):\(tag) is not a stage: \(error)")
            }
        }.compactMap(\.self)
        if let missing = choice?.images.subtracting(stages.map(\.tag)).min() {
            throw PublishingError("\(repository) does not have the image \(missing): build it there first")
        }
        return StageSet(stages, from: .registry(repository))
    }

    private func stage(_ tag: String, of repository: RepositoryName) async throws -> StageSet.Stage {
        let fetched = try await client.manifest(.tag(tag), of: repository)
        guard StageID(tag: tag) == nil else {
            let image = try StageSet.Image(fetched.bytes, contentType: fetched.mediaType)
            return StageSet.Stage(tag: tag, index: nil, images: [image])
        }
        guard case .index(let index) = try fetched.decoded() else {
            throw UnusableStage(description: "it has an image in the place of an index")
        }
        var images: [StageSet.Image] = []
        for entry in index.manifests {
            let child = try await client.manifest(.digest(entry.digest), of: repository)
            images.append(try StageSet.Image(child.bytes, contentType: child.mediaType))
        }
        return StageSet.Stage(
            tag: tag, index: EncodedDocument(bytes: fetched.bytes, mediaType: index.mediaType), images: images)
    }

    /// Makes sure that the store has the blob.
    func bring(_ blob: Descriptor, from origin: StageSet.Origin) async throws {
        switch origin {
        case .registry(let repository):
            try await fetcher.blobs.fetch(blob, of: try ImageReference(repository.description), report: report)
        case .archive(let path, let blobs):
            guard blobs.contains(blob.digest) else {
                throw UnusableStage(description: "the archive \(path) lacks its blob \(blob.digest)")
            }
        }
    }
}
