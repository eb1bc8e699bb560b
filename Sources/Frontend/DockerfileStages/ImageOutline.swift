// Which stages of its Dockerfile an image is made of, before anything is fetched: what the plan shows.
import Dockerfiles
package import Images

package struct ImageOutline: Sendable {
    /// One for each Dockerfile stage that the target needs, the target included.
    package struct Part: Hashable, Sendable {
        /// `IMAGE/stage/NAME`; the target has the image's own name.
        package let name: String
        /// The stage's place in the Dockerfile.
        package let index: Int
        /// 0 is the target's; a stage stands at least one higher than those that need it.
        package let level: Int
    }

    /// In the order of the Dockerfile.
    package let parts: [Part]
    /// The target's place in the Dockerfile.
    package let target: Int
}

extension DockerfileLowering {
    /// The triggers that bases leave behind are not known yet, and do not count.
    package static func outline(_ recipe: ImageRecipe) throws -> ImageOutline {
        let lowering = try DockerfileLowering(recipe, bases: [:], names: NoContextDigests(), imageNumber: 0)
        let needed = try lowering.needed()
        let levels = try lowering.levels(needed)
        let parts = needed.map { index in
            ImageOutline.Part(name: lowering.partName(of: index), index: index, level: levels[index] ?? 0)
        }
        return ImageOutline(parts: parts, target: lowering.references.target)
    }

    /// The platform and the place of each RUN that the target needs, in the order of the Dockerfile. Bases count as having
    /// the platform that is asked for, and no triggers.
    package static func runs(_ recipe: ImageRecipe) throws -> [(platform: Images.Platform, place: String)] {
        let lowering = try DockerfileLowering(recipe, bases: [:], names: NoContextDigests(), imageNumber: 0)
        var platforms: [Int: Images.Platform] = [:]
        return try lowering.needed().flatMap { index in
            var platform = try lowering.baseName(of: index)?.platform ?? recipe.platform
            if case .stage(let below) = lowering.references.bases[index] { platform = platforms[below] ?? platform }
            platforms[index] = platform
            return try lowering.instructions(of: index).filter { $0.instruction.keyword == .run }.map {
                (platform, $0.location.description)
            }
        }
    }
}
