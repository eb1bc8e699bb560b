// ADD of a git repository: what its address and flags mean, and where they count.
import Digests
import DockerfileStages
import Stages
import Testing

@Suite struct `ADD of a git repository` {
    private static let commit = String(repeating: "a", count: 40)

    private func source(_ text: String) throws -> RepositorySource {
        try #require(lower(recipe("FROM base\nADD \(text) /d\n")).repositories.first).source
    }

    @Test(arguments: [
        ("git://h/r", ["git://h/r", "", ""]), ("git@h:a/r.git#v1", ["git@h:a/r.git", "v1", ""]),
        ("ssh://git@h:22/r#:docs/", ["ssh://git@h:22/r", "", "docs"]),
        ("https://h/r.git#a/b:../c:d%20e", ["https://h/r.git", "a/b", "c:d e"]),
        ("https://h/r.git?branch=main&subdir=/x", ["https://h/r.git", "refs/heads/main", "x"]),
        ("https://h/r.git?tag=v1%2B2#refs/tags/v1+2", ["https://h/r.git", "refs/tags/v1+2", ""]),
        ("git://h/r?ref=main&commit=\(commit)&fetch-by-commit", ["git://h/r", commit, ""]),
    ])
    func `has a URL, a reference and a directory`(text: String, expected: [String]) throws {
        let source = try source(text)
        #expect([source.url, source.reference, source.subdirectory] == expected)
    }

    @Test func `leaves no token in the history`() throws {
        let stages = try lower(recipe("FROM base\nADD https://ci:token@h/r.git#v1 /d\n")).stages
        #expect(stages.compactMap(\.history) == ["ADD https://h/r.git#v1 /d"])
    }

    @Test func `takes options from flags and from the query`() throws {
        #expect(try source("--keep-git-dir git://h/r") == source("git://h/r?keep-git-dir"))
        #expect(try source("--keep-git-dir git://h/r").keepsGitDirectory)
        #expect(try !source("--keep-git-dir git://h/r#:sub").keepsGitDirectory)
        #expect(try source("--checksum=AB12 git://h/r?checksum=ab12").checksum == "ab12")
        #expect(try source("git://h/r").takesSubmodules && !source("git://h/r?submodules=0").takesSubmodules)
    }

    @Test(arguments: [
        "git://h/r?branch=a&tag=b", "git://h/r?ref=a#b", "git://h/r?ref", "git://h/r?submodules=maybe",
        "--keep-git-dir=false git://h/r?keep-git-dir", "--checksum=ab git://h/r?checksum=cd", "git://h/r?mtime=now",
        "git://h/r?fetch-by-commit&checksum=ab", "--checksum=ab git://h/r a", "https://u:token@h/r.git?x=1",
    ])
    func `that contradicts itself is an error with its place`(_ text: String) {
        let problem = refusal("FROM base\nADD \(text) /d\n")
        #expect(problem.hasPrefix("Dockerfile:2:1: ") && !problem.contains("token"))
    }

    @Test func `is no pattern of the context`() throws {
        let work = try #require(try copy("ADD a git://h/r /d/"))
        let id = try source("git://h/r").id
        #expect(work.patterns == ["a"] && work.repositories == [id])
    }
}
