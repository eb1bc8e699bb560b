// Which stages of a Dockerfile `--no-cache` and `--no-cache-filter` cover.
import Dockerfiles
import Stages

extension NoCache {
    func covers(_ stage: BuildStage) -> Bool { covers(name: stage.name) }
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
