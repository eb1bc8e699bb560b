// Path matchers: the decisions that werf's own tests record for each kind.
import FileTrees
import Testing

@Suite struct `Path matchers` {
    @Test(arguments: [
        ([], "", true, false), ([""], "", true, false), (["dir"], "", false, true), (["dir"], "dir", true, false),
        (["dir"], "dir/any", true, false), (["dir1"], "dir2", false, false), (["dir/file"], "dir", false, true),
        (["a"], "a/b/c/d", true, false), (["a/*/*/**/*"], "a/d/c/d", true, false), (["/dir"], "dir/any", true, false),
        (["dir/**"], "dir", true, false), (["**/*.go"], "pkg/deep", false, true), (["./dir/../a"], "a", true, false),
    ])
    func `include globs`(globs: [String], path: String, isMatched: Bool, goesThrough: Bool) throws {
        let matcher = try IncludeGlobs(globs)
        #expect(matcher.isMatched(path) == isMatched)
        #expect(matcher.shouldGoThrough(path) == goesThrough)
    }

    @Test(arguments: [
        ([], "", true, false), ([""], "", false, false), (["dir"], "", true, true), (["dir1"], "dir2", true, false),
        (["dir/file"], "dir", true, true), (["dir"], "dir", false, false), (["dir"], "dir/any", false, false),
        (["a"], "a/b/c/d", false, false), (["a/*/*/**/*"], "a/d/c/d", false, false),
    ])
    func `exclude globs`(globs: [String], path: String, isMatched: Bool, goesThrough: Bool) throws {
        let matcher = try ExcludeGlobs(globs)
        #expect(matcher.isMatched(path) == isMatched)
        #expect(matcher.shouldGoThrough(path) == goesThrough)
    }

    @Test(arguments: [
        ("", "", true, false), ("", "path", true, false), ("dir", "path", false, false), ("path", "", false, true),
        ("path", "path", true, false), ("path", "path/sub-path", true, false), ("a/b", "a", false, true),
        ("a", "ab", false, false),
    ])
    func `a base path`(base: String, path: String, isMatched: Bool, goesThrough: Bool) {
        let matcher = BasePath(base)
        #expect(matcher.isMatched(path) == isMatched)
        #expect(matcher.shouldGoThrough(path) == goesThrough)
    }

    @Test(arguments: [
        ("", false, true), ("file", false, false), ("dir", false, true), ("dir/sub-dir", true, false),
        ("dir/sub-dir/file", true, false),
    ])
    func `several at once`(path: String, isMatched: Bool, goesThrough: Bool) {
        let matcher = AllOf([BasePath("dir"), BasePath("dir/sub-dir")])
        #expect(matcher.isMatched(path) == isMatched)
        #expect(matcher.shouldGoThrough(path) == goesThrough)
    }

    @Test func `a glob that breaks apart at a slash is an error`() {
        #expect(throws: FileTreeError.self) { try IncludeGlobs(["{a/b,c}"]) }
    }
}

@Suite struct `The globs of a git mapping or an import` {
    @Test func `take an unclosed bracket as a character`() throws {
        let included = try AllOf(includes: ["bin/[", "bin/[ab]"], excludes: [])
        #expect(["bin/[", "bin/a", "bin/c"].map(included.isMatched) == [true, true, false])
        let excluded = try AllOf(includes: [], excludes: ["bin/["])
        #expect(!excluded.isMatched("bin/[") && excluded.isMatched("bin/a"))
    }
}
