// The images of a build in the order of their dependencies.
import CommandSupport
import Images
import Projects
import Reports
import Solver

/// An image of werf.yaml, and what the solver is told of it.
struct ImageRequest: Sendable {
    let image: DockerfileImage
    let target: BuildTarget
}

extension OpenedProject {
    /// Dependencies before those that need them.
    func requests(_ names: [String]) throws -> [ImageRequest] {
        let sorted = project.sets(of: names).flatMap { $0 }
        let places = Dictionary(sorted.enumerated().map { ($1, $0) }, uniquingKeysWith: { first, _ in first })
        return try sorted.map { name in
            guard let image = project.image(named: name) else {
                throw UsageError("no image \"\(name)\" in \(project.configPath)")
            }
            let target = BuildTarget(
                name: name, platform: NodeParts.platform.description,
                needs: image.dependencies.compactMap { places[$0.image] }, isFinal: image.final,
                configType: image.staged ? .staged : .dockerfile)
            return ImageRequest(image: image, target: target)
        }
    }
}
