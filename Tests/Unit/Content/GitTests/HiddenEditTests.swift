// Edits that leave size and times as git recorded them are seen by the status and by the development commit.
import FileTrees
import Foundation
import SystemPackage
import TestSupport
import Testing

@testable import Git

@Suite(.tags(.io)) struct `An edit that stat data hides` {
    private static let path = "dir/version"
    private let fixture: GitFixture

    init() throws { fixture = try GitFixture(committing: ["dir/other": "x", Self.path: "1", "z": "x"]) }

    private func status(_ path: String = path) throws -> stat {
        var status = stat()
        try #require(unsafe lstat(fixture.path.appending(path).string, &status) == 0)
        return status
    }

    private func setModified(_ path: String, _ time: timespec) throws {
        try #require(unsafe utimensat(AT_FDCWD, fixture.path.appending(path).string, [time, time], 0) == 0)
    }

    /// Rewrites the file in place: the inode stays.
    private func edit(_ text: String, modified: timespec?) throws {
        let file = try FileDescriptor.open(fixture.path.appending(Self.path), .writeOnly)
        _ = try file.closeAfter { try file.writeAll(text.utf8) }
        if let modified { try setModified(Self.path, modified) }
    }

    /// Commits "1" and writes "2" within one second of ctime; repeats when the second ends between the two.
    private func editWithinOneSecond(modified: timespec?) throws {
        for _ in 0..<100 {
            try edit("0", modified: nil)
            try fixture.git("add", "-A")
            try edit("1", modified: modified)
            let before = try status()
            try fixture.git("add", "--renormalize", ".")
            try edit("2", modified: modified)
            if try status().st_ctim.tv_sec == before.st_ctim.tv_sec { return }
        }
        Issue.record("git never finished within a second")
    }

    private func expectSeen(_ text: String = "2", mode: String = "100644") throws {
        let repository = try fixture.repository()
        let index = try Data(contentsOf: fixture.url.appendingPathComponent(".git/index"))
        let seen = SeenChanges(repository)
        try seen.ask()
        #expect(try seen.all().map(\.path) == [Array(Self.path.utf8)])
        #expect(try repository.changes() == seen.all())
        let commit = try repository.devCommit().id.hex
        #expect(try fixture.git("show", "\(commit):\(Self.path)") == text)
        #expect(try fixture.git("ls-tree", commit, Self.path).hasPrefix(mode))
        #expect(try Data(contentsOf: fixture.url.appendingPathComponent(".git/index")) == index)
    }

    @Test func `is seen in the second in which the index was written`() async throws {
        try editWithinOneSecond(modified: nil)
        let second = try status().st_mtim.tv_sec
        // A copy of the index that is made from here on is newer than the file.
        try await waitUntil("the next second") { time(nil) > second }
        try expectSeen()
    }

    @Test(arguments: ["--index-version=2", "--index-version=4", "--split-index"])
    func `is seen when an old mtime was restored in the second of the recorded ctime`(format: String) throws {
        try fixture.git("update-index", format)
        try editWithinOneSecond(modified: timespec(tv_sec: 1_600_000_000, tv_nsec: 0))
        try expectSeen()
    }

    @Test(arguments: [("core.trustctime", "false"), ("core.checkStat", "minimal")])
    func `is seen when the configuration turns the ctime off`(key: String, value: String) async throws {
        let old = timespec(tv_sec: 1_600_000_000, tv_nsec: 0)
        try setModified(Self.path, old)
        try fixture.git("add", "-A")
        try fixture.git("config", key, value)
        let second = try status().st_ctim.tv_sec
        try await waitUntil("the next second") { time(nil) > second }
        try edit("2", modified: old)
        try expectSeen()
    }

    @Test func `is seen when it changes only the mode`() throws {
        try #require(unsafe chmod(fixture.path.appending(Self.path).string, 0o755) == 0)
        try expectSeen("1", mode: "100755")
    }

    @Test func `is in the development commit when git assumes the file unchanged`() throws {
        try fixture.git("update-index", "--assume-unchanged", Self.path)
        try edit("2", modified: nil)
        let repository = try fixture.repository()
        #expect(try repository.changes().isEmpty)
        #expect(try fixture.git("show", "\(repository.devCommit().id.hex):\(Self.path)") == "2")
    }

    @Test(arguments: ["2", "4"]) func `is looked for in a truncated index without a crash`(version: String) throws {
        try setModified(Self.path, timespec(tv_sec: 1_600_000_000, tv_nsec: 0))
        try fixture.git("add", "-A")
        try fixture.git("update-index", "--index-version", version)
        let url = fixture.url.appendingPathComponent(".git/index")
        let whole = try Data(contentsOf: url)
        func candidates(_ count: Int) throws -> [PathBytes]? {
            try whole.prefix(count).write(to: url)
            return IndexEntries(at: FilePath(url.path), idBytes: 20)?.candidates.map(\.path)
        }
        #expect(try candidates(whole.count)?.contains(Array(Self.path.utf8)) == true)
        for count in 0..<200 { #expect(try candidates(count) == nil) }
    }
}
