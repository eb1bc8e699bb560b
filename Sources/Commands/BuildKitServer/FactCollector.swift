// Gathers what a build reads, for its provenance and for the builds that link to it.
import BuildInputs
import CommandSupport
import Digests
import DockerOutputs
import GRPC
import Images
import Reports
import Stages
import Synchronization

/// What a build gives those that link to it.
enum BuiltImage: Sendable {
    typealias Materials = (all: Set<BuildMaterial>, blobSources: [BlobDigest: RepositoryName])

    case built(ImageRecord, BuildFacts)
    case failed(GRPCStatus)

    /// The image's stage in the local repo. As in BuildKit, an image of one platform stands for any.
    func stage(for platform: Platform) throws -> (StageID, Materials) {
        switch self {
        case .failed(let status): throw UsageError("a linked target failed: \(status)")
        case .built(let record, let facts):
            let all = record.platforms.isEmpty ? [record] : record.platforms
            guard let image = all.count == 1 ? all.first : all.first(where: { $0.platform == platform.description })
            else {
                throw UsageError(
                    "the linked target \(record.name) is not built for \(platform): add that to its platforms")
            }
            let materials = facts.materials.count == 1 ? facts.materials.values.first : facts.materials[platform]
            return (image.facts.id, (materials ?? [], facts.blobSources))
        }
    }
}

final class FactCollector: Sendable {
    private let facts: Mutex<BuildFacts>
    private let platforms: [Platform]

    init(ref: String, options: [String: String], platforms: [Platform], builder: Platform) {
        var first = BuildFacts(builderPlatform: builder)
        (first.ref, first.options, first.startedAt) = (ref, options, Clock.milliseconds())
        facts = Mutex(first)
        self.platforms = platforms
    }

    /// As of now.
    var finished: BuildFacts {
        var all = facts.withLock { $0 }
        all.finishedAt = Clock.milliseconds()
        return all
    }

    func note(directory: String) { _ = facts.withLock { $0.localDirectories.insert(directory) } }

    func note(_ material: BuildMaterial, blobs: [BlobDigest], target: Platform) {
        facts.withLock { facts in
            facts.materials[target, default: []].insert(material)
            guard case .image(let reference, _, _) = material else { return }
            for blob in blobs { facts.blobSources[blob] = reference.repository }
        }
    }

    func note(context material: BuildMaterial, isMain: Bool) {
        if isMain { facts.withLock { $0.remoteContext = material } }
        for platform in platforms { note(material, blobs: [], target: platform) }
    }

    func inherit(_ materials: BuiltImage.Materials, target: Platform) {
        facts.withLock { facts in
            facts.materials[target, default: []].formUnion(materials.all)
            facts.blobSources.merge(materials.blobSources) { own, _ in own }
        }
    }
}
