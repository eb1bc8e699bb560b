// Stages whose digest another staged image of the project has too, with other inputs.
import DockerfileStages
import Projects
import Stages
import Synchronization
import Tasks

/// Such as two images that differ only in an ARG of a parent stage. Only images of one Dockerfile are compared.
final class SharedDigests: Sendable {
    private let images: [DockerfileImage]
    private let groups = OnceValue<[[String]: [DockerfileImage]]>()
    /// By the image's platforms and name.
    private let places = Mutex<[ImagePlatforms: [String: Set<String>]]>([:])

    /// - Parameter images: all of the project, built now or not.
    init(_ images: [DockerfileImage]) { self.images = images }

    func hasSiblings(_ image: DockerfileImage) -> Bool { image.staged && group(of: image).count > 1 }

    /// - Parameter place: of an instruction of `recipe`.
    func isShared(_ place: String, of recipe: ImageRecipe) -> Bool {
        guard hasSiblings(recipe.image) else { return false }
        return places.withLock { places in
            if places[recipe.platforms]?[recipe.image.name] == nil {
                let group = group(of: recipe.image)
                let found = DockerfileLowering.placesOfSharedDigests(group.map { Self.recipe(of: $0, like: recipe) })
                for (image, found) in zip(group, found) { places[recipe.platforms, default: [:]][image.name] = found }
            }
            return places[recipe.platforms]?[recipe.image.name]?.contains(place) ?? false
        }
    }

    private func group(of image: DockerfileImage) -> [DockerfileImage] {
        let groups = groups.value { Dictionary(grouping: images.filter(\.staged)) { [$0.context, $0.dockerfile] } }
        return groups[[image.context, image.dockerfile]] ?? []
    }

    /// What dependencies give is not known: any values do that are equal where the real ones are, and valid image names.
    private static func recipe(of image: DockerfileImage, like other: ImageRecipe) -> ImageRecipe {
        var arguments: [String: String] = [:]
        for dependency in image.dependencies {
            let name = dependency.image.utf8.map { String($0) }.joined(separator: "-")
            for item in dependency.imports { arguments[item.targetBuildArg] = item.type.rawValue.lowercased() + name }
        }
        return ImageRecipe(
            image: image, dockerfile: other.dockerfile, platforms: other.platforms, dependencyArguments: arguments,
            hasFromStage: other.hasFromStage)
    }
}
