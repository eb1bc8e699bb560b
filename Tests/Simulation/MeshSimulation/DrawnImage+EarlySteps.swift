// Drawn images that are built FROM their first dependency, and their steps that need no name of a dependency.
package import Digests
import Images
import Projects
package import Solver
package import Stages

extension DrawnImage {
    /// Its first stage stands for `image`, whose name reaches the stages from number `named` on.
    package func standing(on image: Int, named: Int = .max) -> DrawnImage {
        var copy = needing(image, .imageName)
        copy.needs.swapAt(0, copy.needs.count - 1)
        copy.standsOnDependency = true
        copy.firstNamedStage = named
        return copy
    }

    /// - Parameter base: of the first dependency.
    package func earlySteps(_ request: EarlyRequest, base: BaseImage) -> EarlySteps? {
        guard standsOnDependency, !isStaged else { return nil }
        var early = Array(lowered(image: request.image, arguments: [:], base: base).stages.prefix(firstNamedStage))
        guard early.contains(where: \.work.changesFiles) else { return nil }
        for number in early.indices where early[number].publicity == .step { early[number].ignoresCache = ignoresCache }
        guard case .unpublished = request.dependencies[0] else {
            return EarlySteps(stages: early, unpublishedBases: [:])
        }
        return EarlySteps(stages: early, unpublishedBases: [0: 0])
    }

    /// A base with the layers of `content`.
    package static func base(_ content: StageContent, manifest: BlobDigest) -> BaseImage {
        let empty = baseImage("dependency")
        var config = empty.config
        if case .base(let root) = content.root { config.diffIDs = root.config.diffIDs }
        config.diffIDs += content.layers.map(\.diffID)
        return BaseImage(reference: empty.reference, manifestDigest: manifest, manifest: empty.manifest, config: config)
    }
}

extension DrawnProject {
    /// Unstaged images of which most stand on an earlier one. Drawn bases have no layers that would tell them apart, so
    /// there is only one.
    static func chains(_ random: inout SeededGenerator) -> DrawnProject {
        var project = drawn(&random)
        for number in project.images.indices {
            var image = project.images[number]
            image.isStaged = false
            for stage in image.stages.indices where image.stages[stage].work == .base {
                image.stages[stage].text = "alpine"
            }
            if number > 0, random.chance(85) {
                let below = random.below(number)
                image = image.standing(on: below, named: random.chance(60) ? .max : random.below(image.stages.count))
            }
            project.images[number] = image
        }
        return project
    }
}
