// Which lists of files are taken from a client, and which paths it is asked for.
import FileTrees
import GRPC
import GoCompat
import Testing

@testable import BuildKitSession

@Suite struct `A client's list of files` {
    private func problem(_ entries: [FakeEntry], limits: FileList.Limits = .init()) -> String {
        var list = FileList(limits: limits)
        do { for entry in entries { try list.add(entry.stat) } } catch { return error.description }
        return ""
    }

    @Test func `has fsutil's field numbers and Go's mode bits`() throws {
        let bytes: [UInt8] = [0x12, 13, 0x0A, 1, 0x61, 0x10, 0xED, 0x83, 0xC0, 0x80, 0x08, 0x28, 3, 0x30, 7]
        let packet = try #require(Packet(bytes[...]))
        let stat = try #require(packet.stat)
        #expect(stat.path == [0x61] && stat.byteCount == 3 && stat.modifiedNanoseconds == 7)
        #expect(stat.mode.type == .directory && stat.mode.permissions == 0o1755)
        #expect(packet.encoded == bytes)
        #expect(Packet(.data, id: 5, data: [9]).encoded == [0x08, 2, 0x18, 5, 0x22, 1, 9])
    }

    @Test(arguments: ["", ".", "..", "/a", "a/", "a//b", "a/../b", "a/./b", "a\0"])
    func `has only clean paths`(_ path: String) { #expect(problem([FakeEntry(path)]).contains("not clean")) }

    @Test func `is in the order of a walk`() {
        #expect(problem([.directory("a"), FakeEntry("a/b"), FakeEntry("a.txt"), FakeEntry("b\\c")]) == "")
        #expect(problem([.directory("a"), FakeEntry("a.txt"), FakeEntry("a/b")]).contains("out of order"))
        #expect(problem([FakeEntry("a"), .directory("a")]).contains("twice"))
        #expect(problem([.link("a", to: "/"), FakeEntry("a/b")]).contains("without a directory"))
        #expect(problem([.directory("a"), FakeEntry("b/c")]).contains("without a directory"))
        #expect(problem([.directory("a"), FakeEntry("b", link: "a")]).contains("hard link"))
        #expect(problem([.link("a", to: "")]).contains("target"))
    }

    @Test func `is bounded`() {
        let entries = [.directory("a"), FakeEntry("a/b")]
        #expect(problem(entries, limits: .init(entries: 1)).contains("more than 1 entries"))
        #expect(problem(entries, limits: .init(nameBytes: 3)).contains("3 bytes in all"))
        #expect(problem(entries, limits: .init(pathBytes: 2)).contains("more than 2 bytes"))
        #expect(problem(entries, limits: .init(depth: 1)).contains("1 levels deep"))
    }

    @Test(arguments: [
        (["/src/", "./go.*", "src/a"], ["go.*", "src"]), (["../a"], ["a"]), (["a/../b"], ["a", "b"]), (["."], []),
        (["app/[id]/x"], ["app"]), (["!a"], []), (["a/ b"], ["a"]), (["a/b\\c"], ["a"]), (["a/**/*.go"], ["a"]),
        (["p/*/package.json"], ["p/*/package.json"]), (["a/b/./c"], ["a/b"]), (["**/x"], []),
    ])
    func `is asked for with safe patterns`(_ sources: [String], _ expected: [String]) {
        #expect(FollowPaths(sources, as: .sources).values == expected)
    }

    @Test func `is asked for with headers that are short and ASCII`() throws {
        #expect(FollowPaths((0..<2_000).map { "a/b/\($0)" }, as: .sources).values == ["a/b"])
        let paths = FollowPaths(["é +", "b"], as: .sources)
        let metadata = SyncRequest(directory: "d", paths: paths, ignore: try IgnorePatterns(["/x", "!x/y"])).metadata
        #expect(metadata.values(of: "followpaths") == ["b", "%C3%A9%20%2B"])
        #expect(metadata.values(of: "followpaths-encoded") == ["1"])
        #expect(metadata.values(of: "exclude-patterns") == ["x", "!x/y"])
    }
}
