// The images of a build in the order of their dependencies, each once for every platform.
import CommandSupport
package import Images
package import Projects
import Reports
import Sandbox
package import Solver
package import Stages

/// An image of werf.yaml for one platform, and what the solver is told of it.
package struct ImageRequest: Sendable {
    package let image: ProjectImage
    package let target: BuildTarget

    /// Its name in `LastBuildInputs`, whatever other platforms are built with it.
    package var memoryName: String {
        target.platform == HostPlatforms.host
            ? image.name : ImageRecord.label(image.name, platform: target.platform.description)
    }
}

extension [ImageRequest] {
    package func platforms(builtOn build: Platform) -> [ImagePlatforms] {
        map { ImagePlatforms(target: $0.target.platform, build: build, isExplicit: $0.target.isPlatformExplicit) }
    }

    /// For a local repo: a manifest digest exists in a registry only.
    package func refuseImageDigests() throws {
        for image in map(\.image) {
            let arguments = image.dockerfile?.dependencies.flatMap(\.imports).map { ($0.type, $0.targetBuildArg) }
            let variables = image.stapel?.dependencies.flatMap(\.imports).map { ($0.type, $0.targetEnv) }
            for (type, target) in arguments ?? variables ?? [] where type == .imageDigest {
                throw UsageError(
                    "\(image.location): \(target) of image \(image.displayName) is an ImageDigest, which "
                        + "requires a registry: use --repo, or another type")
            }
        }
    }
}

extension OpenedProject {
    /// Dependencies before those that need them; the platforms of an image follow each other.
    ///
    /// - Parameter only: the one platform to build; its stages are those of a build of all platforms.
    package func requests(_ names: [String], only: Platform?) throws -> [ImageRequest] {
        let images = try project.sets(of: names).joined().map { name in
            guard let image = project.image(named: name) else {
                throw UsageError("no image \"\(name)\" in \(project.configPath)")
            }
            if project.hasRepo, let platform = image.platforms.first(where: { $0.os != "linux" }) {
                throw UsageError(
                    "\(image.location): image \(image.displayName) cannot be built for \(platform): weft builds for "
                        + "Linux only. Choose its platforms with --platform")
            }
            return image
        }
        let chains = images.flatMap { image in image.platforms.map { (image: image, platform: $0) } }
            .filter { only == nil || $0.platform == only }
        var places: [Platform: [String: Int]] = [:]
        for (place, chain) in chains.enumerated() { places[chain.platform, default: [:]][chain.image.name] = place }
        return chains.map { image, platform in
            var target = BuildTarget(
                name: image.name, platform: platform, needs: image.needs.compactMap { places[platform]?[$0] },
                isFinal: image.final,
                configType: image.stapel != nil ? .stapel : image.isStaged ? .staged : .dockerfile,
                hasEarlySteps: image.stapel == nil && !image.isStaged && image.dockerfile?.docker == nil)
            target.isPlatformExplicit = image.platforms != [HostPlatforms.host]
            target.isPublished = project.hasRepo
            target.showsPlatform = places.count > 1
            return ImageRequest(image: image, target: target)
        }
    }
}
