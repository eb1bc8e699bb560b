// Which recorded commits a git mapping may build on: ancestors, shallow and partial clones, virtual merges.
import Foundation
import GitMappings
import Stages
import StapelStages
import SystemPackage
import TestSupport
import Testing

@testable import Git

extension GitFixture {
    @discardableResult
    fileprivate func commit(file: String) throws -> String {
        try write(file, file)
        try commit(file)
        return try head.id
    }

    fileprivate func clone(_ option: String) throws -> GitFixture {
        try git("config", "uploadpack.allowFilter", "true")
        try git("clone", "--quiet", option, "file://\(path)", ".git/clone")
        return try GitFixture(inside: url, named: ".git/clone")
    }
}

@Suite(.tags(.io)) struct `History of git mappings` {
    @Test func `only ancestors count, unless the check is disabled`() async throws {
        let fixture = try GitFixture()
        let root = try fixture.commit(file: "a")
        let sibling = try fixture.commit(file: "b")
        try fixture.git("checkout", "-q", "-b", "other", root)
        try fixture.commit(file: "c")
        let (head, tree) = (try fixture.head, try fixture.git("rev-parse", "HEAD^{tree}"))
        let unknown = [String(repeating: "1", count: 40), String(repeating: "1", count: 64), tree, "HEAD", "--all", ""]
        for isDisabled in [false, true] {
            let sources = try fixture.sources(checksAncestry: !isDisabled)
            for commit in [root, head.id] { #expect(try await sources.isAncestor(commit, of: head)) }
            #expect(try await sources.isAncestor(sibling, of: head) == isDisabled)
            for commit in unknown { #expect(try await !sources.isAncestor(commit, of: head)) }
        }
    }

    @Test func `a history longer than one read is followed to its root`() async throws {
        let fixture = try GitFixture(committing: ["a": "a"])
        let root = try fixture.head.id
        let commit = "commit refs/heads/main\ncommitter T <t@e> 1700000000 +0000\ndata 0\n"
        try fixture.git(
            "fast-import", "--quiet",
            input: Array((commit + "from \(root)\n" + String(repeating: commit, count: 4_000)).utf8))
        let sources = try fixture.sources()
        #expect(try await sources.isAncestor(root, of: fixture.head))
        for commit in try fixture.git("rev-list", "HEAD").split(separator: "\n").enumerated().filter({
            $0.offset % 500 == 0
        }) {
            #expect(try await sources.isAncestor(String(commit.element), of: fixture.head))
        }
    }

    @Test func `a shallow clone is kept, rejected or completed`() async throws {
        let fixture = try GitFixture()
        let root = try fixture.commit(file: "a")
        try fixture.commit(file: "b")
        let (clone, head) = (try fixture.clone("--depth=1"), try fixture.head)
        #expect(try await !clone.sources(shallowClone: .keep).isAncestor(root, of: head))
        let rejected = await failure { try await clone.sources(shallowClone: .reject).open(mapping()) }
        #expect(rejected.hasPrefix("werf.yaml:7: the repository is a shallow clone"))
        try clone.git("remote", "rename", "origin", "other")
        #expect(await failure { try await clone.sources().open(mapping()) }.contains("no such remote"))
        try clone.git("remote", "rename", "other", "origin")
        #expect(try await clone.sources().isAncestor(root, of: head))
    }

    @Test func `a partial clone fetches no commit to answer, and fetches the old files of a patch`() async throws {
        let fixture = try GitFixture(committing: ["a": "old\n"])
        let earlier = try fixture.head
        try fixture.commit(file: "a")
        let clone = try fixture.clone("--filter=blob:none")
        let later = try fixture.commit(file: "b")
        for isDisabled in [false, true] {
            let sources = try clone.sources(checksAncestry: !isDisabled)
            #expect(try await !sources.isAncestor(later, of: clone.head))
        }
        #expect(try await clone.sources().text(mapping(), since: earlier).contains("\n-old\n"))
    }

    @Test func `a virtual merge that is gone counts only if it can be made again`() async throws {
        let fixture = try GitFixture()
        let root = try fixture.commit(file: "a")
        let into = try fixture.commit(file: "main")
        try fixture.git("checkout", "-q", "-b", "topic", root)
        let from = try fixture.commit(file: "topic")
        try fixture.git("checkout", "-q", "--detach", into)
        try fixture.git("merge", "-q", "--no-edit", from)
        let (present, tree) = (try fixture.head.id, try fixture.git("rev-parse", "HEAD^{tree}"))
        try fixture.git("checkout", "-q", "topic")
        let head = try fixture.commit(file: "more")
        let sources = try fixture.sources()
        let opened = try await sources.open(mapping())
        let gone = String(repeating: "1", count: 40)
        let canMerge = try GitVersion.installed(fixture.program) >= GitVersion(major: 2, minor: 38, patch: 0)
        let cases: [(id: String, into: String, tree: String?, counts: Bool)] = [
            (present, into, nil, true), (gone, into, tree, canMerge), (gone, into, nil, false),
            (gone, gone, tree, false),
            (gone, into, try fixture.git("rev-parse", "HEAD^{tree}"), false),
        ]
        for (id, into, tree, counts) in cases {
            let recorded = MappingCommit(id: id, merge: .init(from: from, into: into, tree: tree))
            #expect(MappingCommit(labels: recorded.labels(of: "m"), mapping: "m") == recorded)
            let question = AncestryQuestion(commit: from, head: head, virtualMerge: recorded)
            #expect(try await sources.isAncestor(question) == counts)
            if counts { #expect(try await opened.patch(since: recorded)?.paths == ["main", "more"]) }
        }
    }
}
