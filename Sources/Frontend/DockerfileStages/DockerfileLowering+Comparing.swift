// Lowering a staged image only to compare its input hashes: with another commit's, or with another image's.
package import Digests
import Images
package import Stages

extension DockerfileLowering {
    /// The input hashes of a staged image's stages. A base that is not among `bases` counts as empty: the hashes above it
    /// have its name, and so equal none that was made with `bases` alone.
    package static func inputs(
        ofStaged recipe: ImageRecipe, bases: [BaseName: BaseImage], names: any ContextDigests
    ) throws -> Set<BlobDigest> {
        var stages = try stagesWithoutFiles(recipe, bases: bases)
        try StagedRecords.fill(&stages, recipe, names: names)
        return Set(stages.compactMap(\.selection.inputs))
    }

    /// Of staged images of one Dockerfile and context: for each, the places of the instructions that have the digest of a
    /// stage with other inputs. Without a record nothing says which of the two was published.
    package static func placesOfSharedDigests(_ recipes: [ImageRecipe]) -> [Set<String>] {
        var inputs: [BlobDigest: Set<BlobDigest?>] = [:]
        let images = recipes.map { recipe in
            let stages = (try? stagesWithoutFiles(recipe, bases: [:])) ?? []
            var digests: [BlobDigest] = []
            for stage in stages { digests.append(standInDigest(stage.rule, digests)) }
            for (stage, digest) in zip(stages, digests) { inputs[digest, default: []].insert(stage.selection.inputs) }
            return zip(stages.map(\.title.place), digests)
        }
        return images.map { Set($0.filter { inputs[$0.1, default: []].count > 1 }.map(\.0)) }
    }

    private static func stagesWithoutFiles(_ recipe: ImageRecipe, bases: [BaseName: BaseImage]) throws -> [Stage] {
        var bases = bases
        for name in try missingBases(recipe, known: bases) {
            let config = ImageConfig(platform: name.platform ?? recipe.platform)
            let manifest = Manifest(mediaType: .dockerManifest, config: config.encoded().descriptor, layers: [])
            bases[name] = BaseImage(
                reference: try ImageReference(name.name), manifestDigest: manifest.encoded().digest, manifest: manifest,
                config: config)
        }
        return try lower(recipe, bases: bases, names: NoContextDigests(), imageNumber: 0).stages
    }

    /// Equal where werf's digests are, and known before any stage has a tag.
    private static func standInDigest(_ rule: DigestRule, _ earlier: [BlobDigest]) -> BlobDigest {
        var hasher = InputHasher(rule.keyword)
        hasher.add(rule.previous.map { earlier[$0.number] })
        for word in rule.inputs.flatMap(\.words) + [rule.base ?? .text("")] {
            switch word {
            case .text(let text): hasher.add(text)
            case .imageName(let stage), .digest(let stage): hasher.add(earlier[stage.number])
            }
        }
        return hasher.finish()
    }
}
