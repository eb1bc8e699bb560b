// Which stages and `meta-` tags the git history keeps.
import Projects
import Testing

@testable import RegistryCleanup

@Suite struct `The git policy` {
    @Test(
        arguments: [
            (nil, [2]), (.limit(last: 2), [1, 2]), (.limit(last: -1), [0, 1, 2]), (.limit(last: 0), []),
            (.limit(last: 0, in: "12h", isOr: true), []), (.limit(in: "30m"), []),
            (.limit(last: -1, in: "12h"), [1, 2]),
            (.limit(last: 1, in: "12h"), [2]), (.limit(last: 1, in: "12h", isOr: true), [1, 2]),
            (.limit(last: 3, in: "12h", isOr: true), [0, 1, 2]), (.limit(last: 1, isOr: true), [2]),
        ] as [(KeepPolicy.Limit?, [Int])])
    func `limits the images of a branch`(limit: KeepPolicy.Limit?, kept: [Int]) throws {
        var repo = try SampleRepo()
        let stages = [
            repo.build("a", hoursAgo: 13), repo.build("b", on: "a", hoursAgo: 11),
            repo.build("c", on: "b", hoursAgo: 1),
        ]
        repo.reference("test", at: "c")
        repo.keep("test", images: limit)
        #expect(try repo.keptStages() == Set(kept.map { stages[$0] }))
    }

    @Test(
        arguments: [
            (nil, [0, 1, 2]), (.limit(last: 2), [1, 2]), (.limit(last: 0), []), (.limit(in: "12h"), [1, 2]),
            (.limit(last: 1, in: "12h"), [2]), (.limit(last: 1, in: "12h", isOr: true), [1, 2]),
        ] as [(KeepPolicy.Limit?, [Int])])
    func `limits the references`(limit: KeepPolicy.Limit?, kept: [Int]) throws {
        var repo = try SampleRepo()
        let stages = [repo.build("a", hoursAgo: 13), repo.build("b", hoursAgo: 11), repo.build("c")]
        for name in ["a", "b", "c"] { repo.reference(name, at: name) }
        repo.keep("/.*/", references: limit)
        #expect(try repo.keptStages() == Set(kept.map { stages[$0] }))
    }

    @Test func `has werf's defaults`() throws {
        var repo = try SampleRepo()
        var expected: [String] = []
        for number in 0..<12 {
            let main = repo.build("m\(number)", on: number == 0 ? nil : "m\(number - 1)", hoursAgo: 900 - Int64(number))
            let tagged = repo.build("t\(number)", hoursAgo: 900 - Int64(number))
            repo.reference("v\(number)", at: "t\(number)", isTag: true)
            repo.build("x\(number)", hoursAgo: 100)
            let branch = [
                repo.build("y\(number)", on: "x\(number)", hoursAgo: 90),
                repo.build("z\(number)", on: "y\(number)", hoursAgo: 80 - Int64(number)),
            ]
            repo.reference("feature/\(number)", at: "z\(number)")
            if number >= 2 { expected += [main, tagged] + branch }
        }
        repo.reference("production", at: "m11")
        #expect(try repo.keptStages() == Set(expected))
    }

    @Test func `drops by default a branch that is older than a week`() throws {
        var repo = try SampleRepo()
        repo.build("old", hoursAgo: 169)
        let recent = repo.build("recent", on: "old", hoursAgo: 167)
        for name in ["old", "recent"] { repo.reference(name, at: name) }
        #expect(try repo.keptStages() == [recent])
    }

    @Test func `gives a reference the limits of the last policy that selects it`() throws {
        var repo = try SampleRepo()
        repo.build("a")
        let tip = repo.build("b", on: "a")
        repo.reference("main", at: "b")
        repo.keep("/.*/", images: .limit(last: -1))
        repo.keep("main", images: .limit(last: 1))
        #expect(try repo.keptStages() == [tip])
    }

    @Test(arguments: [("a.c", false), ("/a.c/", true), ("/b/", false), ("/ab|x/", true), ("abc", true), ("/", false)])
    func `matches a name literally and an expression from end to end`(pattern: String, matches: Bool) throws {
        var repo = try SampleRepo()
        repo.build("a")
        repo.reference("abc", at: "a")
        repo.keep(pattern)
        #expect(try repo.keptStages().count == (matches ? 1 : 0))
    }

    @Test func `counts the stages of one commit as one, and a stage at its newest commit`() throws {
        var repo = try SampleRepo()
        let first = repo.build("a", hoursAgo: 4)
        let dropped = repo.build("b", on: "a", hoursAgo: 3)
        let (one, other) = (repo.build("c", on: "b", hoursAgo: 2), repo.stage("other"))
        repo.record(other, at: "c")
        repo.commit("d", on: "c", hoursAgo: 1)
        repo.record(first, at: "d")
        repo.reference("main", at: "d")
        repo.keep("main", images: .limit(last: 2))
        #expect(try repo.keptStages() == [first, one, other])
        let outdated = [repo.record(first, at: "a"), repo.record(dropped, at: "b")]
        #expect(try repo.deletedTags() == Set(outdated + [dropped]))
    }

    @Test func `follows both parents of a merge, and no parent of a tag`() throws {
        var repo = try SampleRepo()
        let (left, right) = (repo.build("left"), repo.build("right"))
        repo.commit("merge", on: "left", "right")
        repo.reference("v1", at: "merge", isTag: true)
        repo.reference("main", at: "merge")
        repo.keep("v1", isTag: true, images: .limit(last: -1))
        #expect(try repo.keptStages() == [])
        repo.keep("main", images: .limit(last: -1))
        #expect(try repo.keptStages() == [left, right])
    }

    @Test func `keeps the tip's stage when an ancestor has a later time`() throws {
        var repo = try SampleRepo()
        let ahead = repo.build("a", hoursAgo: 1)
        repo.build("b", on: "a", hoursAgo: 2)
        let tip = repo.build("c", on: "b", hoursAgo: 3)
        repo.reference("main", at: "c")
        repo.keep("main")
        #expect(try repo.keptStages() == [ahead, tip])
    }

    @Test func `takes more references than a word has bits`() throws {
        var repo = try SampleRepo()
        var tips: Set<String> = []
        for number in 0..<150 {
            repo.build("a\(number)")
            tips.insert(repo.build("b\(number)", on: "a\(number)"))
            repo.reference("branch\(number)", at: "b\(number)")
        }
        repo.keep("/.*/")
        #expect(try repo.keptStages() == tips)
    }

    @Test func `ignores records of unknown commits, stages and images`() throws {
        var repo = try SampleRepo()
        let kept = repo.build("a")
        repo.commit("b", on: "a")
        repo.reference("main", at: "b")
        repo.keep("main")
        let (missing, inner, removed) = (repo.stage("missing"), repo.stage("inner"), repo.stage("removed"))
        repo.inventory[repo.primary].tags[missing] = nil
        repo.tag("managed-image-app__slash__stage__slash__builder")
        repo.record(inner, at: "b", image: "app/stage/builder")
        let dropped = [
            repo.record(missing, at: "b"), repo.record(kept, at: "unpushed"),
            repo.record(removed, at: "b", image: "removed"),
        ]
        #expect(try repo.keptStages() == [kept, inner])
        #expect(try repo.deletedTags() == Set(dropped + [removed]))
    }

    @Test func `rejects a history that lacks a commit`() {
        let tip = GitHistory.Reference(name: "main", isTag: false, commit: "b", time: 0)
        #expect(throws: CleanupError.self) { try GitHistory(references: [tip], commits: []) }
        #expect(throws: CleanupError.self) {
            try GitHistory(references: [tip], commits: [.init(id: "b", time: 0, parents: ["a"])])
        }
    }
}
