// The name of what an instruction reads changes whenever the copier's result does, and is the same on every host.
import BlobStore
import Fetching
import Glibc
import Linux
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import BuildInputs
@testable import DockerfileFrontend

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `The content name of sources` {
    @Test(.tags(.slow)) func `differs whenever the copied files differ`() {
        SelectionProperty.check(seedCount: 30) { check in
            let (project, other) = (try ContextProject(), try ContextProject(context: "other"))
            defer { withExtendedLifetime((project, other)) {} }
            return try check(
                SelectionProperty(
                    scratch: project.scratch.path,
                    open: { state in
                        let context = try project.context(state)
                        return { try Self.select($0, in: context) }
                    }, writeWhole: { try $0.visible().write(into: $1) },
                    openElsewhere: { try other.context($0, isDev: false).contentName(patterns:) }))
        }
    }

    private static func select(_ patterns: [String], in context: ImageContext) throws -> SelectionProperty.Selected {
        let selected = try SelectedFiles(patterns, of: context.context)
        return SelectionProperty.Selected(
            name: try context.contentName(patterns: patterns),
            shipped: ShippedContext(key: .sources(patterns), entries: try selected.shipped().files.map(\.entry)),
            write: selected.snapshot.tree.write(into:))
    }

    @Test func `stays when a file changes that the sources do not take`() throws {
        let project = try ContextProject()
        let names = try ["1", "2"].map { text in
            let state = ContextState(entries: ["a.json": .file("a"), "src/b.json": .file(text), "z": .file(text)])
            return try ["*.json", "[ab].json"].map { try project.context(state).contentName(patterns: [$0]) }
        }
        #expect(names[0] == names[1])
    }

    @Test func `is cached by the tree id, and then reads no object`() throws {
        let project = try ContextProject()
        let state = ContextState(entries: ["a": .link("b"), "b": .file("b")])
        let name = try project.context(state, isDev: false).contentName(patterns: ["a"])
        let (cached, uncached) = (try project.context(), try project.context())
        // The link's target cannot be read without them.
        try Kernel.removeTree(try FileName(project.workTree + "/.git/objects"))
        #expect(try cached.contentName(patterns: ["a"]) == name)
        #expect(throws: (any Error).self) { try uncached.contentName(patterns: ["a", "b"]) }
    }

    @Test func `follows attributes above the context, and filters that are configured later`() throws {
        let project = try ContextProject()
        func name() throws -> String { try project.context().contentName(patterns: ["a"]) }
        let plain = try project.context(ContextState(entries: ["a": .file("a")]), isDev: false).contentName(patterns: [
            "a"
        ])
        try Kernel.writeFile(try FileName(project.workTree + "/.gitattributes"), Array("a filter=up".utf8), mode: 0o644)
        try project.commit()
        #expect(try name() == plain)
        try project.git("config", "filter.up.smudge", "tr a A")
        #expect(try name() != plain)
    }

    @Test func `holds the files of a submodule, and needs only the submodules that it reads`() throws {
        let (project, inner) = (try ContextProject(), try ContextProject())
        _ = try inner.context(ContextState(entries: ["x": .file("1")]), isDev: false)
        _ = try project.context(ContextState(entries: ["a": .file("a")]), isDev: false)
        try project.git("-c", "protocol.file.allow=always", "submodule", "-q", "add", inner.workTree, "app/sub")
        try project.commit()
        let before = try project.context().contentName(patterns: ["sub/*/x"])
        try ContextState(entries: ["x": .file("2")]).write(into: project.workTree + "/app/sub/app")
        try project.git("-C", "app/sub", "commit", "-qam", "edit")
        try project.commit()
        #expect(try project.context().contentName(patterns: ["sub/*/x"]) != before)
        try project.git("submodule", "-q", "deinit", "--force", "app/sub")
        try project.git("config", "protocol.file.allow", "never")
        _ = try project.context().contentName(patterns: ["a"])
        _ = try project.context(ignored: ["sub"]).contentName(patterns: [".", "sub/*/x"])
        #expect(throws: (any Error).self) { try project.context().contentName(patterns: ["sub"]) }
    }
}
