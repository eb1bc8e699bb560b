// The sets of images that a build prints before it begins, with the images inside staged ones (Output.md#build-plan).
import DockerfileFrontend
import DockerfileStages
import ProjectLoading
import Projects
import Reports
import Solver

struct BuildPlan {
    let project: Project
    /// By the image's name, one for each platform. Those that are staged or share their Dockerfile have an outline, unless
    /// the Dockerfile can't be read, which the build will say. Others stand alone in their place.
    private let targets: [String: [(target: BuildTarget, outline: ImageOutline?)]]

    init(_ project: Project, _ images: [ImageRequest], _ source: ProjectSource) {
        self.project = project
        var targets: [String: [(target: BuildTarget, outline: ImageOutline?)]] = [:]
        let sharing = Dictionary(grouping: images.compactMap(\.image.dockerfile), by: Self.file)
            .mapValues { files in files.contains { $0.name != files[0].name } }
        for (number, request) in images.enumerated() {
            var outline: ImageOutline?
            if let image = request.image.dockerfile, image.staged || sharing[Self.file(image)] == true {
                outline = try? source.outline(image: number)
            }
            targets[request.image.name, default: []].append((request.target, outline))
        }
        self.targets = targets
    }

    private static func file(_ image: DockerfileImage) -> [String] { [image.context, image.dockerfile] }

    func sets(_ names: [String]) -> [[PlannedImage]] {
        let images = names.compactMap { project.image(named: $0)?.dockerfile }
        return project.sets(of: names, later: later(images)).flatMap { set in
            merged(set.flatMap { targets[$0] ?? [] }.map(levels))
        }
    }

    /// As werf's pages have it, and not its code: an image whose Dockerfile needs a stage that is another image's target
    /// stands after that one. The stages of a staged image stand in sets of their own.
    private func later(_ images: [DockerfileImage]) -> [String: Set<String>] {
        var later: [String: Set<String>] = [:]
        for (_, images) in Dictionary(grouping: images, by: Self.file) where images.count > 1 {
            let byTarget = Dictionary(grouping: images) { outline(of: $0)?.target }
            for image in images where !image.staged {
                guard let own = outline(of: image) else { continue }
                let needed = Set(own.parts.map(\.index)).subtracting([own.target])
                later[image.name] = Set(needed.flatMap { byTarget[$0] ?? [] }.map(\.name))
            }
        }
        return later
    }

    private func outline(of image: DockerfileImage) -> ImageOutline? { targets[image.name]?.first?.outline }

    /// The deepest first; the image itself is the last.
    private func levels(_ target: BuildTarget, _ outline: ImageOutline?) -> [[PlannedImage]] {
        let own = PlannedImage(name: target.label, isFinal: target.isFinal)
        guard target.configType == .staged, let parts = outline?.parts else { return [[own]] }
        let depth = parts.map(\.level).max() ?? 0
        return (0...depth).reversed().map { level in
            level == 0
                ? [own]
                : parts.filter { $0.level == level }.map {
                    PlannedImage(name: target.label(of: $0.name), isFinal: false)
                }
        }
    }

    /// The first levels of all images together, then the second.
    private func merged(_ images: [[[PlannedImage]]]) -> [[PlannedImage]] {
        (0..<(images.map(\.count).max() ?? 0)).map { level in
            images.flatMap { level < $0.count ? $0[level] : [] }
        }
    }
}
