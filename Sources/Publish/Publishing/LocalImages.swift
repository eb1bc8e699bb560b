// Reads the images of a local repo from the store.
package import BlobStore
package import Digests
import Fetching
package import Images
package import Stages
import Synchronization
import SystemPackage

/// These are a local repo's images, for use as bases and by commands. A stage that has lost a document or a layer
/// counts as missing.
package struct LocalImages: PublishedLayers, OwnStages {
    private let store: Store
    private let project: String
    /// The directory of its tags.
    let folder: String
    private let known = KnownStages()
    package var isLocal: Bool { true }

    /// - Parameter partition: as for `TagFolder`.
    package init(store: Store, project: String, partition: String) {
        self.store = store
        self.project = project
        folder = TagFolder.of(project: project, partition: partition)
    }

    /// Reads the stage's tag, and checks nothing.
    func storedSummary(_ id: StageID) throws -> StageSummary? {
        try StageSummary(of: id, in: folder, store)
    }

    /// Nil when the stage is not there, or a document or layer of it is gone.
    ///
    /// - Parameter recent: spares the disk; nil for a decision that is written down.
    func summary(_ id: StageID, recent: (layers: RecentLayers, now: Int64)? = nil) throws -> StageSummary? {
        guard let summary = try storedSummary(id),
            // A crash of the host leaves empty files.
            store.blobs.size(summary.manifestDigest) ?? 0 > 0, store.blobs.size(summary.configDigest) ?? 0 > 0
        else { return nil }
        func isStored(_ layer: BlobDigest) -> Bool { store.layers.contains(layer, seenIn: summary.boot) }
        // The layers of an earlier boot get a stricter check.
        guard let recent, summary.boot == store.layers.boot else {
            return summary.diffIDs.allSatisfy(isStored) ? summary : nil
        }
        return recent.layers.containsAll(summary.diffIDs, now: recent.now, isStored: isStored) ? summary : nil
    }

    /// The same with its labels, which the config has where the tag's file has not.
    func labeledSummary(_ id: StageID, recent: (layers: RecentLayers, now: Int64)? = nil) throws -> StageSummary? {
        guard let summary = try summary(id, recent: recent) else { return nil }
        guard summary.labels == nil else { return summary }
        return try stored(id)?.summary
    }

    func tags() throws -> [String] { try store.tags.list(folder) }

    private func stored(_ id: StageID) throws -> StoredImage? {
        guard let summary = try summary(id) else { return nil }
        return try known.image(id, else: StoredImage.read(summary.manifestDigest, from: store.blobs))
    }

    package func image(of stage: StageID) async throws -> BaseImage {
        guard let image = try stored(stage), let reference = ImageReference(try repository(), tag: stage.description)
        else { throw MissingStage(stage, in: store.root.string) }
        return image.base(reference)
    }

    package func image(named name: String) async throws -> BaseImage? {
        guard name.hasPrefix(project + ":"), let id = StageID(tag: name.dropFirst(project.count + 1)) else {
            return nil
        }
        return try await image(of: id)
    }

    package func stage(_ reference: ImageReference) -> StageID? {
        guard let own = try? repository(), reference.repository == own else { return nil }
        return reference.tag.flatMap { StageID(tag: $0) }
    }

    package func repository() throws -> RepositoryName { try RepositoryName("\(RepositoryName.localStore)/\(project)") }
}

/// This caches the stages that were read. A stage never changes, and a chain of stages asks for its parents again and
/// again.
private final class KnownStages: Sendable {
    private let images = Mutex<[StageID: StoredImage]>([:])

    /// Stages of which the documents are kept; each is some kilobytes.
    private static let countMax = 4_096

    func image(_ id: StageID, else read: @autoclosure () throws -> StoredImage?) rethrows -> StoredImage? {
        if let image = images.withLock({ $0[id] }) { return image }
        guard let image = try read() else { return nil }
        images.withLock { images in
            if images.count >= Self.countMax { images.removeAll() }
            images[id] = image
        }
        return image
    }
}
