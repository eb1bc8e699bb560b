// Go's path.Clean.
import GoCompat
import Testing

@Suite struct `Clean paths` {
    @Test(arguments: [
        ("", "."), (".", "."), ("..", ".."), ("...", "..."), ("a", "a"), ("a/", "a"), ("a//b", "a/b"), ("./a", "a"),
        ("a/.", "a"),
        ("a/../b", "b"), ("a/..", "."), ("../a", "../a"), ("a/../../b", "../b"), ("/", "/"), ("//a", "/a"),
        ("/..", "/"), ("/../a/.", "/a"),
        (".a/b.", ".a/b."), ("a/..b", "a/..b"), ("a//b/./c/..", "a/b"), ("../a/../..", "../.."),
        ("a/\u{301}/..", "a"),
    ])
    func `are the shortest that Go knows`(path: String, cleaned: String) {
        #expect(GoPath.clean(path) == cleaned)
        #expect(GoPath.clean(Array(path.utf8)) == Array(cleaned.utf8))
    }

    @Test func `every short path of dots, slashes and letters is cleaned to a path that stays as it is`() {
        var paths: [[UInt8]] = [[]]
        for _ in 0..<7 {
            for path in paths {
                let cleaned = GoPath.clean(path)
                #expect(GoPath.clean(cleaned) == cleaned)
                let elements = cleaned.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
                let isRoot = cleaned == [UInt8(ascii: "/")]
                #expect(isRoot || cleaned.last != UInt8(ascii: "/"))
                #expect(cleaned == [UInt8(ascii: ".")] || !elements.contains { $0.elementsEqual([UInt8(ascii: ".")]) })
                #expect(isRoot || !elements.dropFirst().contains { $0.isEmpty })
            }
            paths = paths.flatMap { path in "./a".utf8.map { path + [$0] } }
        }
    }

    @Test(arguments: [("", "."), ("/", "."), ("/a/../../b/", "b"), ("../a", "a"), ("a/./b", "a/b")])
    func `stay below a root`(path: String, relative: String) { #expect(GoPath.belowRoot(path) == relative) }
}
