// Gives images their custom tags, and tells werf's cleanup which stage each belongs to (Tags.md#custom-tags).
import Digests
import Images
import Registry
import Reports
package import Solver

/// The tagger writes a custom tag and then its service tag, as werf does. If a build ends between the two, the next one
/// writes both.
package struct CustomTagger: Sendable {
    private let tags: CustomTags
    /// Where the images are that get them: the final repo, or the build's own.
    private let images: RegistryImages
    /// Never the final repo: cleanup does not look there.
    private let meta: MetaRepo

    private static let stageLabel = "stage-id"

    package init(_ tags: CustomTags, images: RegistryImages, meta: MetaRepo) {
        self.tags = tags
        self.images = images
        self.meta = meta
    }

    func tags(of record: ImageRecord) -> [String] { tags.tags(of: record.name, contentTag: record.facts.tag) }

    /// Whether the image has the tag, and cleanup takes the tag for this stage's.
    func has(_ tag: String, _ record: ImageRecord) async throws -> Bool {
        guard let held = try await images.client.digest(at: tag, of: images.repository),
            held == record.facts.manifestDigest
        else { return false }
        return try await isMarked(tag, record)
    }

    private func isMarked(_ tag: String, _ record: ImageRecord) async throws -> Bool {
        try await meta.markers.labels(at: ServiceTags.customTag(tag))?[Self.stageLabel] == record.facts.id.description
    }

    /// Whether the tag has the image, in whatever manifest: a check asks for no more, as in werf (Tags.md#custom-tags).
    func leads(_ tag: String, to record: ImageRecord) async throws -> Bool {
        let client = images.client
        let repository = images.repository
        guard record.facts.id.isIndex else {
            return try await client.imageManifest(at: tag, of: repository)?.config.digest == record.facts.imageID
        }
        guard let held = try await client.digest(at: tag, of: repository) else { return false }
        if held == record.facts.imageID { return true }
        guard let own = try await client.index(at: .digest(record.facts.imageID), of: repository) else { return false }
        return try await client.index(at: .digest(held), of: repository)?.listsSameImages(as: own) == true
    }

    /// The manifest or index, byte for byte as the repo has it.
    private func document(of record: ImageRecord) async throws -> EncodedDocument {
        guard record.facts.id.isIndex else { return try await images.document(record.facts.id) }
        let index = try await images.client.manifest(.digest(record.facts.imageID), of: images.repository)
        return EncodedDocument(bytes: index.bytes, mediaType: try index.decoded().mediaType)
    }

    /// Moves the tag where another image has it, and then the marker, as werf does. After a build that ended between the
    /// two the marker is missing or names another stage: `has` says no, and the next build writes both. False when the
    /// marker is immutable and names another stage.
    func put(_ tag: String, _ record: ImageRecord) async throws -> Bool {
        let id = record.facts.id
        try await images.client.putManifest(
            try await document(of: record), at: .tag(tag), of: images.repository)
        let labels = [Self.stageLabel: id.description, "tag": tag]
        try await meta.ensureMarker()
        if try await meta.markers.put(ServiceTags.customTag(tag), labels: labels) { return true }
        return try await isMarked(tag, record)
    }
}
