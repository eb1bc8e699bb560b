// Copies final images to `--final-repo` (Registries.md).
import BlobStore
import Digests
import Fetching
package import Images
import Registry
import Reports
import Solver
import Stages

/// The final repo has each image under the tag of its last stage. A tag that holds a stage with other inputs is an
/// error, and is not overwritten.
package struct FinalRepo: Sendable {
    /// As the user wrote it: the report's name of the repo.
    let name: String
    package let images: RegistryImages
    private let stages: any PublishedLayers
    private let export: ImageExport

    package init(name: String, repository: RepositoryName, from source: StageExport) {
        self.name = name
        stages = source.images
        export = source.export
        images = RegistryImages(client: export.client, repository: repository, store: export.store)
    }

    /// The build's own repo; nil for `:local`.
    var source: RegistryImages? { stages as? RegistryImages }

    func tags() async throws -> Set<String> { Set(try await images.client.tagsOrNone(of: images.repository)) }

    /// - Parameter records: each image in the build's own repo, and its copy here.
    func copyReferrers(
        of records: [(ImageRecord, ImageRecord)], sourceTags: Set<String>,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        guard let source, source.repository != images.repository else { return }
        let pairs = records.flatMap { zip([$0] + $0.platforms, [$1] + $1.platforms) }
        try await ReferrerCopier(from: source, tags: sourceTags, to: images, store: export.store, report: report)
            .copy(for: pairs.map { (original: $0.facts, copy: $1.facts) })
    }

    /// What it has under the tag of `stage`; nil when that can't be used: it is copied anew. Throws when it is another
    /// variant: several repos may share a final repo, and give one tag to different stages.
    func facts(of stage: StageFacts) async throws -> StageFacts? {
        guard let found = try await images.summaryIfUsable(stage.id) else { return nil }
        if found.configDigest != stage.imageID {
            let own = try await stages.image(of: stage.id).config.config.labels
            let inputs = [own, found.labels ?? [:]].map { InputRecord(labels: $0, of: stage.id.digest)?.inputs }
            guard inputs[0] == inputs[1] else {
                throw PublishingError(
                    "\(name):\(stage.id) was built from other inputs than \(stage.name), and a stage tag is never "
                        + "overwritten: build with --no-cache to get a new tag")
            }
        }
        return facts(of: stage.id, found)
    }

    private func facts(of id: StageID, _ summary: StageSummary) -> StageFacts {
        summary.published(id, repo: name, isRemote: true, added: nil).facts
    }

    func copy(_ stage: StageFacts, subject: String) async throws -> StageFacts {
        let id = stage.id
        let origin = try await stages.image(of: id)
        do {
            let layers = try await export.blobs.layers(ofStage: origin)
            let (manifest, config) = try await export.upload(to: images.repository, subject)
                .push(whole(origin, layers), of: layers, at: .tag(id.description))
            try StoredImage.write([config, manifest], to: export.store)
            return facts(of: id, try images.remember(id, manifest.digest).summary)
        } catch let error as RegistryError where error.existingManifest != nil {
            // Another build was faster, and the tag is immutable.
            try images.forget(id)
            guard let found = try await facts(of: stage) else { throw error }
            return found
        }
    }

    /// An image with all its labels, byte for byte as the repo has it. One that lies on this host only gets a manifest of
    /// packed layers; its config stays what it is, and so does the image id.
    private func whole(_ origin: BaseImage, _ layers: [ImageLayer]) throws -> PushedImage {
        let store = export.store
        guard stages.isLocal else { return try PushedImage(origin.manifest, digest: origin.manifestDigest, in: store) }
        return PushedImage(try PushedImage.config(of: origin.manifest, in: store), layers: layers.compactMap(\.blob))
    }
}
