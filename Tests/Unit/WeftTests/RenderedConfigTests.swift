// The text of a configuration that can't be read: it is there for a look, since the error points into it.
import ArgumentParser
import Foundation
import Images
import Projects
import Sandbox
import Testing

@testable import ProjectLoading
@testable import weft

private struct OneFile: ProjectFiles {
    let text: String

    func read(_ path: String) -> [UInt8]? { exists(path) ? Array(text.utf8) : nil }
    func exists(_ path: String) -> Bool { path == "werf.yaml" }
    func isAnywhere(_ path: String) -> Bool { exists(path) }
    func isDirectory(_ path: String) -> Bool { false }
    func glob(_ pattern: String) -> [String] { [] }
    func list(under folder: String, suffix: String) -> [String] { [] }
}

@Suite struct `Rendered configurations` {
    private let file = FileManager.default.temporaryDirectory.appending(path: "weft-\(UUID().uuidString).yaml")

    private func read(_ text: String, _ flags: ProjectFlags) throws -> Project {
        try flags.options.keepingRendered {
            try ProjectReader.read(
                ProjectOptions(hostPlatform: HostPlatforms.host),
                files: ProjectFileSet(all: OneFile(text: text)), environment: [:],
                commit: CommitFacts(hash: "", humanDate: "", unixDate: 0))
        }
    }

    @Test func `are kept also when they can't be read`() throws {
        defer { try? FileManager.default.removeItem(at: file) }
        let flags = try ProjectFlags.parse(["--config-render-path=\(file.path)"])
        #expect(throws: ConfigError.self) { try read("# {{ add 1 1 }}\nimage: a\n", flags) }
        #expect(try String(contentsOf: file, encoding: .utf8) == "# 2\nimage: a\n")
    }

    @Test func `are not there when a template fails`() throws {
        let flags = try ProjectFlags.parse(["--config-render-path=\(file.path)"])
        #expect(throws: ConfigError.self) { try read("{{ fail \"x\" }}", flags) }
        #expect(!FileManager.default.fileExists(atPath: file.path))
    }
}
