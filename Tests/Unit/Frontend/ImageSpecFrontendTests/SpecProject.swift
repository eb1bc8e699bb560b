// Reads specs from the text of a werf.yaml, as a build does.
import Images
import Projects
import Testing

@testable import ImageSpecFrontend

let host = Platform(os: "linux", architecture: "amd64")

private struct OneFile: ProjectFiles {
    let text: String

    func read(_ path: String) -> [UInt8]? { exists(path) ? Array(text.utf8) : nil }
    func exists(_ path: String) -> Bool { path == "werf.yaml" }
    func isAnywhere(_ path: String) -> Bool { exists(path) }
    func isDirectory(_ path: String) -> Bool { false }
    func glob(_ pattern: String) -> [String] { [] }
    func list(under folder: String, suffix: String) -> [String] { [] }
}

/// The project `shop` with one image. Its `imageSpec` is on line 7.
func project(
    _ spec: String, global: String = "~", name: String = "app", isStaged: Bool = false, version: WerfVersion? = nil
) throws -> Project {
    let text = """
        configVersion: 1
        project: shop
        build: {imageSpec: \(global), staged: \(isStaged)}
        ---
        image: \(name)
        dockerfile: Dockerfile
        imageSpec: \(spec)
        """
    var options = ProjectOptions(hostPlatform: host)
    options.werfVersion = version
    return try ProjectReader.read(
        options, files: ProjectFileSet(all: OneFile(text: text)), environment: [:],
        commit: CommitFacts(hash: "", humanDate: "", unixDate: 0))
}

func plan(_ spec: String, global: String = "~", name: String = "app") throws -> SpecPlan {
    let spec = try #require(try project(spec, global: global, name: name).images[0].imageSpec)
    return try SpecPlan(spec, image: name, project: "shop")
}
