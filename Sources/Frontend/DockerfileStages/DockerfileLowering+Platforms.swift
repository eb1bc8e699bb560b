// The platform of each Dockerfile stage: `FROM --platform`, and bases that lack it (Platforms.md#dockerfiles).
import Dockerfiles
import Images
import Stages

extension DockerfileLowering {
    struct StagePlatform {
        /// What the programs in the stage are made for.
        var programs: Images.Platform
        /// Set where the stage may supply files, but must not become the image.
        var mismatch: StagingError?
    }

    /// Nil for a stage on scratch or on another stage.
    func baseName(of index: Int) throws(StagingError) -> BaseName? {
        guard case .image(let base) = references.bases[index] else { return nil }
        let platform = try requestedPlatform(of: recipe.dockerfile.stages[index])
        return BaseName(base.name, platform: platform == recipe.platform ? nil : platform, isLink: base.isLink)
    }

    /// `--platform` chooses among images of registries alone: scratch is for the image's own platform, another stage for
    /// that stage's, whatever is said here, as in BuildKit.
    func requestedPlatform(of stage: BuildStage) throws(StagingError) -> Images.Platform {
        guard let text = stage.platform else { return recipe.platform }
        let expander = Expander(escape: recipe.dockerfile.directives.escape)
        let name = try expander.expand(text, globals.values, at: stage.location)
        guard let platform = Images.Platform(name, host: recipe.platforms.build) else {
            throw StagingError(
                place: stage.location.description,
                reason: "FROM --platform=\(text): invalid platform \"\(name)\": use one such as linux/arm64")
        }
        return platform
    }

    /// Of a stage on an image of a registry.
    func platform(on name: BaseName, _ stage: BuildStage) throws(StagingError) -> StagePlatform {
        let requested = name.platform ?? recipe.platform
        guard let base = bases[name], !base.isFor(requested) else { return StagePlatform(programs: requested) }
        let offered = base.config.platform
        let place = stage.location.description
        if name.platform != nil, requested != recipe.platforms.build {
            throw StagingError(
                place: place,
                reason: "FROM requests \(requested), but \(name.name) exists only for \(offered): use an image that "
                    + "has \(requested), or change --platform")
        }
        guard name.platform == nil, let mismatch = recipe.platforms.mismatch(of: base) else {
            return StagePlatform(programs: requested)
        }
        let advice = "; if the base has no programs, write FROM --platform=\(offered)"
        return StagePlatform(
            programs: offered.os == "linux" ? offered : requested,
            mismatch: StagingError(place: place, reason: mismatch + advice))
    }
}
