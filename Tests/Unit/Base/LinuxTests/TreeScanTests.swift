// Scans of directory trees.
import Linux
import SystemPackage
import Testing

@Suite struct `Tree scans` {
    private func paths(of root: FilePath) throws -> [String] {
        var scan = try TreeScan(of: root.string) { !$0.name.elementsEqual("skipped".utf8) }
        var paths: [String] = []
        while let entry = try scan.next() { paths.append(String(decoding: entry.path, as: UTF8.self)) }
        return paths.sorted()
    }

    @Test func `give each included entry once, and follow no link`() throws {
        let scratch = try Scratch()
        for name in ["outside/file", "tree/file", "tree/a/b/file", "tree/a/skipped/file"] { try scratch.write(name) }
        try scratch.link("tree/link", to: "outside")
        #expect(try paths(of: scratch["tree"]) == ["", "a", "a/b", "a/b/file", "file", "link"])
        #expect(try paths(of: scratch["tree/file"]) == [""])
        #expect(throws: SystemError.self) { try paths(of: scratch["absent"]) }
    }
}
