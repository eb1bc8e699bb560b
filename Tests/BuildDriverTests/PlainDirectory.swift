// A Dockerfile in a directory without git, built in this process with a store of its own.
import BlobStore
import Fetching
import Foundation
import Glibc
import Images
import Projects
import Reports
import SystemPackage
import TestSupport
import Testing

@testable import BuildDriver

final class PlainDirectory {
    struct Built {
        let isRebuilt: Bool
        /// By path in the image: the text, with `*` after that of an executable file, or `-> TARGET`.
        let files: [String: String]
    }

    let root = TemporaryPath.unique()
    var path: String { root + "/project" }
    var isStaged = false

    init(_ files: [String: String]) throws {
        for (name, text) in files { try write(name, text) }
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    func write(_ name: String, _ text: String) throws {
        let file = URL(filePath: path + "/" + name)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    func build() async throws -> Built {
        // A command takes these for itself, and the tests that follow in this process must find them as they were.
        let handlers = [SIGINT, SIGTERM, SIGHUP].map { ($0, signal($0, SIG_DFL)) }
        defer { for (number, handler) in handlers { signal(number, handler) } }
        let repo = RepoOptions(
            repo: ":local", secondaryRepo: [], cacheRepo: [], insecureRegistry: false, skipTlsVerifyRegistry: false,
            containerRegistryMirror: [], dockerConfig: root, homeDir: root + "/home",
            backendStoragePath: root + "/store",
            synchronization: nil, kubeConfig: [], kubeConfigBase64: [], kubeContext: nil, mesh: "none")
        var image = DockerfileImage(
            name: "app", dockerfile: "Dockerfile", location: ConfigLocation(file: "app", line: 1))
        (image.platforms, image.staged) = ([OpenedProject.hostPlatform], isStaged)
        let opened = OpenedProject(
            Project(name: "plain", images: [.dockerfile(image)]), in: FilePath(path), store: repo)
        let parts = try NodeParts(repo) { _ in }
        do {
            let built = try await BuildSession(opened: opened, parts: parts, flags: .preview)
                .build([], copyingTo: nil) { [store = parts.store] records, supply in
                    let record = try #require(records.first)
                    let layers = try await supply.config(of: record.facts.id).diffIDs.map { try store.layers.path($0) }
                    return Built(isRebuilt: record.isRebuilt, files: try Self.files(of: layers))
                }.value()
            await parts.close()
            return built
        } catch {
            await parts.close()
            throw error
        }
    }

    private static func files(of layers: [FilePath]) throws -> [String: String] {
        let manager = FileManager.default
        var files: [String: String] = [:]
        for layer in layers {
            for name in try manager.subpathsOfDirectory(atPath: layer.string) {
                let path = layer.string + "/" + name
                switch try manager.attributesOfItem(atPath: path)[.type] as? FileAttributeType {
                case FileAttributeType.typeDirectory?: continue
                case FileAttributeType.typeSymbolicLink?:
                    files[name] = "-> " + (try manager.destinationOfSymbolicLink(atPath: path))
                default:
                    let mark = manager.isExecutableFile(atPath: path) ? "*" : ""
                    files[name] = try String(contentsOfFile: path, encoding: .utf8) + mark
                }
            }
        }
        return files
    }
}
