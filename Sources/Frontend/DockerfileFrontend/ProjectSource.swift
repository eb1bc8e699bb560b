// Opens the images of a project for a coordinator: reads their Dockerfiles, names them, and turns them into stages.
import Digests
package import DockerfileStages
package import Fetching
package import Images
import Projects
import Stages

package struct ProjectSource: Sendable {
    let images: ImageTable
    private let bases: BaseImages
    private let platform: Platform
    private let hasFromStage: Bool
    let publisher: PublisherInfo
    let recordless: RecordlessCheck

    /// Rounds of looking for base images: a base's ONBUILD may name others, and theirs again.
    private static let baseRoundsMax = 32

    package init(
        images: ImageTable, bases: BaseImages, platform: Platform, hasFromStage: Bool, publisher: PublisherInfo,
        recordless: RecordlessCheck
    ) {
        self.images = images
        self.bases = bases
        self.platform = platform
        self.hasFromStage = hasFromStage
        self.publisher = publisher
        self.recordless = recordless
    }

    /// werf's rule for an unstaged image, and its input hash as far as it is known without any base.
    func name(_ recipe: ImageRecipe, of image: Int) throws -> (rule: NameRule, inputs: BlobDigest) {
        let context = try images.context(of: image)
        // With something uncommitted it is named once more, to say where the error is.
        if recipe.dependencyArguments.isEmpty, let ahead = images.nameAhead(of: image),
            ahead.sources.allSatisfy(context.isCommitted), ahead.patterns.allSatisfy(context.areCommitted)
        {
            return (ahead.rule, ahead.inputs)
        }
        return try UnstagedRecord.first(recipe, names: context)
    }

    /// Names an unstaged image that depends on no other before anybody asks, and before it is known whether its context is
    /// committed. What goes wrong is told by who asks.
    package func nameAhead(image: Int) {
        guard let context = try? images.context(of: image) else { return }
        let names = NamesAhead(context)
        guard let (rule, inputs) = try? UnstagedRecord.first(recipe(image, [:]), names: names) else { return }
        images.keep(
            ImageTable.NameAhead(rule: rule, inputs: inputs, sources: names.sources, patterns: names.patterns),
            of: image)
    }

    /// The registry images that the recipe needs, by the names that it has for them.
    func bases(of recipe: ImageRecipe, image: Int) async throws -> [String: BaseImage] {
        var known: [String: BaseImage] = [:]
        for _ in 0..<Self.baseRoundsMax {
            let missing = try DockerfileLowering.missingBases(recipe, known: known)
            if missing.isEmpty { return known }
            for name in missing { known[name] = try await bases.image(named: name) }
        }
        throw BuildingError(
            "\(images.dockerfilePath(image)): ONBUILD triggers of its base images reference further images more than "
                + "\(Self.baseRoundsMax) levels deep")
    }

    /// The Dockerfile stages of an image. What its dependencies will give is not known yet: any value is as good.
    package func outline(image: Int) throws -> ImageOutline {
        let imports = images.image(image).dependencies.flatMap(\.imports)
        let arguments = Dictionary(imports.map { ($0.targetBuildArg, "dependency") }) { $1 }
        return try DockerfileLowering.outline(recipe(image, arguments))
    }

    /// Where files of the web count in the names of steps, they are fetched first.
    func lower(_ recipe: ImageRecipe, _ bases: [String: BaseImage], image: Int) async throws -> LoweredImage {
        let context = try images.context(of: image)
        let first = try DockerfileLowering.lower(recipe, bases: bases, names: context, imageNumber: image)
        guard !first.unknownRemotes.isEmpty else { return first }
        var contents: [String: BlobDigest] = [:]
        for use in first.unknownRemotes where contents[use.url] == nil {
            do {
                contents[use.url] = try await images.remotes.file(use.url, checksum: nil).digest
            } catch  where !(error is CancellationError) {
                throw BuildingError("\(use.place): \(error)")
            }
        }
        return try DockerfileLowering.lower(
            recipe, bases: bases, remotes: contents, names: context, imageNumber: image)
    }

    func recipe(_ image: Int, _ arguments: [String: String]) throws -> ImageRecipe {
        ImageRecipe(
            image: images.image(image), dockerfile: try images.dockerfile(image), platform: platform,
            dependencyArguments: arguments, hasFromStage: hasFromStage, noCache: images.noCache)
    }
}
