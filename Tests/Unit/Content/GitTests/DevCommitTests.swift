// The development mode with submodules, exclusions and weft's own output files.
import FileTrees
import Foundation
import GoCompat
import SystemPackage
import TestSupport
import Testing

@testable import Git

@Suite(.tags(.io)) struct `Development commits` {
    /// The files of the development commit that hold `2`.
    private func edited(_ fixture: GitFixture, ignore: [String] = [], outputs: OutputFiles? = nil) throws -> [String] {
        let repository = try fixture.repository()
        let files = try repository.files(of: repository.devCommit(ignore: ignore, outputs: outputs).id)
        return try files.tree.files().filter {
            try files.bytes(of: #require(try files.tree.node(at: $0.path))) == [0x32]
        }
        .map { GoPath.text($0.path) }
    }

    @Test func `take edits in nested submodules, but for what is ignored`() throws {
        let deep = try GitFixture(committing: ["d": "1"])
        let lib = try GitFixture(committing: ["l": "1", "docs/x": "1"])
        try lib.git("submodule", "--quiet", "add", deep.path.string, "deep")
        try lib.commit()
        let app = try GitFixture(committing: ["a": "1"])
        try app.git("submodule", "--quiet", "add", lib.path.string, "lib")
        try app.git("submodule", "--quiet", "update", "--init", "--recursive")
        try app.commit()
        #expect(try app.repository().devCommit().id == app.repository().head)
        let all = ["lib/deep/d", "lib/docs/x", "lib/l", "lib/new.log"]
        for path in all { try app.write(path, "2") }
        let status = try app.git("-C", "lib", "status", "--porcelain=v2", "--branch")
        #expect(try edited(app) == all)
        #expect(try app.repository().devCommit().id == app.repository().devCommit().id)
        #expect(try edited(app, ignore: ["lib"]) == [])
        #expect(try edited(app, ignore: ["lib/docs", "*.log"]) == ["lib/deep/d", "lib/l"])
        #expect(try edited(app, ignore: ["*/deep", "l?b/l"]) == ["lib/docs/x", "lib/new.log"])
        #expect(try app.git("-C", "lib", "status", "--porcelain=v2", "--branch") == status)
    }

    @Test(arguments: ["modules", "modules/", "modules/*", "modules/x"])
    func `take an exclusion that git ignores too`(_ pattern: String) throws {
        let fixture = try GitFixture(committing: ["a": "1", ".gitignore": "modules\n"])
        for path in ["a", "modules/x"] { try fixture.write(path, "2") }
        #expect(try edited(fixture, ignore: [pattern]) == ["a"])
    }

    @Test func `leave out an output file until something else changes it`() throws {
        let fixture = try GitFixture(committing: ["a": "1"])
        let repository = try fixture.repository()
        try fixture.write("kept.json", "2")
        let writing = OutputFiles(
            ["out[1].json", "blobs", "kept.json"].map { fixture.path.appending($0) }, in: repository)
        for path in ["out[1].json", "out1.json", "blobs/x"] { try fixture.write(path, "2") }
        writing.record()
        let later = OutputFiles([], in: repository)
        #expect(try edited(fixture, outputs: later) == ["kept.json", "out1.json"])
        #expect(
            try SeenChanges(repository, outputs: later).all().map { GoPath.text($0.path) } == [
                "kept.json", "out1.json",
            ])
        try fixture.write("out[1].json", "the user's")
        #expect(OutputFiles([], in: repository).paths == ["blobs"])
    }
}
