// Finds the steps of an unstaged image that do not depend on the names of its unpublished dependencies.
import Digests
import DockerfileStages
import Fetching
import Images
import Projects
import Reports
package import Solver
import Stages

extension ProjectSource {
    /// The image as it would be if its unpublished dependencies had made-up names.
    private struct Trial {
        let recipe: ImageRecipe
        /// By made-up name, the place of each unpublished dependency.
        let places: [String: Int]
        var bases: [BaseName: BaseImage] = [:]
    }

    /// Lowers the image twice, with different made-up names: what comes out the same does not depend on them. No made-up
    /// name is sent anywhere. Errors are left to the expansion that follows.
    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? {
        do {
            var trials = try [1, 2].map { try trial($0, request) }
            guard !trials[0].recipe.image.staged else { return nil }
            let context = try images.context(of: request.image)
            // With a digest that is independent of the names, the repo may have the image.
            let rules = try trials.map { try UnstagedRecord.first($0.recipe, names: context).rule }
            guard rules[0] != rules[1], try await resolveBases(&trials, request) else { return nil }
            let lowered = try trials.map {
                try DockerfileLowering.lower($0.recipe, bases: $0.bases, names: context, imageNumber: request.image)
            }
            // The keys of such steps need a download.
            guard lowered.allSatisfy({ $0.unknownRemotes.isEmpty && $0.repositories.isEmpty }) else { return nil }
            let common = zip(lowered[0].stages, lowered[1].stages).prefix { $0.rule == $1.rule }.map(\.0)
            guard common.contains(where: \.work.changesFiles) else { return nil }
            var unpublished: [Int: Int] = [:]
            for (number, stage) in common.enumerated() {
                guard case .base(let base) = stage.work else { continue }
                unpublished[number] = trials[0].places.values.first { Self.madeUpDigest(1, $0) == base.manifestDigest }
            }
            return EarlySteps(stages: common, unpublishedBases: unpublished)
        } catch {
            return nil
        }
    }

    private static func madeUpDigest(_ trial: Int64, _ place: Int) -> BlobDigest {
        BlobDigest(of: Array("weft-unpublished \(trial) \(place)".utf8))
    }

    private func trial(_ number: Int64, _ request: EarlyRequest) throws -> Trial {
        var places: [String: Int] = [:]
        let dependencies = request.dependencies.enumerated().map { place, dependency in
            if case .published(let stage) = dependency { return stage }
            let digest = Self.madeUpDigest(number, place)
            let id = StageID(digest: StageDigest(of: [digest.hex]), timestamp: number * 1_111_111_111_111)
            let facts = StageFacts(
                id: id, name: "\(publisher.repo):\(id)", imageID: digest, manifestDigest: digest, createdAt: 0,
                byteCount: 0, addedByteCount: nil, commit: "")
            places[facts.name] = place
            return PublishedStage(facts: facts)
        }
        return Trial(
            recipe: try recipe(request.image, arguments(of: images.image(request.image), dependencies)), places: places)
    }

    /// False when the name of a base is derived from a made-up one.
    private func resolveBases(_ trials: inout [Trial], _ request: EarlyRequest) async throws -> Bool {
        for _ in 0..<Self.baseRoundsMax {
            let missing = try trials.map { try DockerfileLowering.missingBases($0.recipe, known: $0.bases) }
            if missing.allSatisfy(\.isEmpty) { return true }
            for number in trials.indices {
                let platform = trials[number].recipe.platform
                for name in missing[number] {
                    if let place = trials[number].places[name.name],
                        case .unpublished(let image) = request.dependencies[place]
                    {
                        guard let base = try Self.base(for: image, Self.madeUpDigest(1, place), platform) else {
                            return false
                        }
                        trials[number].bases[name] = base
                    } else {
                        guard missing.allSatisfy({ $0.contains(name) }) else { return false }
                        trials[number].bases[name] = try await bases.image(
                            named: name.name, for: name.platform ?? platform)
                    }
                }
            }
        }
        return false
    }

    /// What lowering reads of the image, as `Publishing/ImageDraft.swift` will write it. Nil where a publication may add or
    /// remove the placeholder layer of an image without files.
    private static func base(
        for image: UnpublishedImage, _ digest: BlobDigest, _ platform: Platform
    ) throws -> BaseImage? {
        var config = ImageConfig(platform: platform)
        switch image.content.root {
        case .scratch: break
        case .base(let base): config = base.config
        case .published: return nil
        }
        guard config.diffIDs != [emptyLayer] else { return nil }
        config = config.applying(image.content.changes, created: nil)
        config.platform = image.platform ?? config.platform
        config.diffIDs += image.content.layers.map(\.diffID)
        guard !config.diffIDs.isEmpty else { return nil }
        return try BaseImage(unpublished: config, key: digest)
    }

    /// A tar without entries is two blocks of zeros.
    private static let emptyLayer = BlobDigest(of: [UInt8](repeating: 0, count: 1_024))
}
