// What `--no-cache` and `--no-cache-filter` ask to be built again.
import Dockerfiles

package enum NoCache: Hashable, Sendable {
    case all
    /// Dockerfile stages by their names in lower case, in every image that has one.
    case stages(Set<String>)

    package static let nothing = NoCache.stages([])

    func covers(_ stage: BuildStage) -> Bool { covers(name: stage.name) }

    package func covers(name: String?) -> Bool {
        switch self {
        case .all: true
        case .stages(let names): name.map(names.contains) ?? false
        }
    }
}

extension DockerfileLowering {
    /// Whether the image has a part that is built again whatever the caches hold. Stages that only the triggers
    /// of a base image take from do not count.
    package static func ignoresCache(_ recipe: ImageRecipe) throws -> Bool {
        let stages = recipe.dockerfile.stages
        guard recipe.noCache != .nothing, stages.contains(where: recipe.noCache.covers) else { return false }
        return try outline(recipe).parts.contains { recipe.noCache.covers(stages[$0.index]) }
    }
}

extension NoCache {
    /// - Parameter filters: each a stage's name in any case, or several with commas between them.
    package init(all: Bool, filters: [String]) {
        let names = filters.flatMap { $0.lowercased().split(separator: ",") }.map(String.init)
        self = all ? .all : .stages(Set(names))
    }
}
