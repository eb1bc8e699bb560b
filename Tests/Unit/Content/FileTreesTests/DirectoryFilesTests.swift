// A directory as a build context: what is listed, when digests change, and what is never read.
import Foundation
import Glibc
import GoCompat
import SystemPackage
import Testing

@testable import FileTrees

@Suite struct `The files of a directory` {
    let sample: SampleTree
    let cache: SampleTree
    let files: DirectoryFiles

    init() throws {
        sample = try SampleTree()
        cache = try SampleTree()
        // The index believes that all files were written an hour ago, so it keeps their hashes.
        let index = FileIndex(cacheDirectory: cache.folder, clock: { FileIdentity.clock() + 3_600_000_000_000 })
        files = DirectoryFiles(sample.folder, hasher: TreeHasher(threadCount: 2, index: index))
    }

    private func entries(below path: String) throws -> [DirectoryFiles.Entry] {
        try files.entries(matching: BasePath(path), isHashed: true)
    }

    private func contents(of entries: [DirectoryFiles.Entry]) throws -> [String] {
        let wanted = try entries.filter { $0.kind != .directory }.map { entry in
            let id = try #require(ObjectID(entry.digest.hex))
            return TreeFile(path: entry.path, kind: entry.kind == .link ? .link : .file, id: id, source: 0)
        }
        var sink = CollectingSink()
        try files.read(wanted, into: &sink)
        return sink.contents.map { String(decoding: $0, as: UTF8.self) }
    }

    @Test func `have all mode bits, empty directories and fifos`() throws {
        try sample.write("d/secret", "s", mode: 0o4710)
        try sample.makeFolder("d/empty")
        try sample.makeFifo("d/pipe")
        for (path, mode) in [("d", 0o750), ("d/empty", 0o1777), ("d/pipe", 0o620)] as [(String, mode_t)] {
            try #require(unsafe chmod(sample.folder.string + "/" + path, mode) == 0)
        }
        let found = try entries(below: "d")
        #expect(
            found.map { "\(GoPath.text($0.path)) \($0.kind) \(String($0.permissions, radix: 8))" } == [
                "d directory 750", "d/empty directory 1777", "d/secret file 4710", "d/pipe fifo 620",
            ])
        #expect(try contents(of: found) == ["s", ""])
    }

    @Test func `have a socket as an empty file`() throws {
        try #require(unsafe mknod(sample.folder.string + "/socket", S_IFSOCK | 0o600, 0) == 0)
        let found = try entries(below: "socket")
        #expect(found.map(\.kind) == [.file])
        #expect(try contents(of: found) == [""])
    }

    @Test func `have a .git like any other directory`() throws {
        try sample.write(".git/HEAD", "ref\n")
        #expect(try contents(of: entries(below: ".git")) == ["ref\n"])
    }

    @Test func `are not reached through a link`() throws {
        try sample.link("out", to: cache.folder.string)
        #expect(try contents(of: entries(below: "out")) == [cache.folder.string])
        #expect(try entries(below: "out/z").isEmpty)
        #expect(try files.linkTarget(at: Array("out/link".utf8)) == nil)
    }

    @Test func `get another digest from an edit that keeps size and time`() throws {
        let path = sample.folder.string + "/z"
        let times = Array(repeating: timespec(tv_sec: 1_000, tv_nsec: 0), count: 2)
        try #require(unsafe utimensat(AT_FDCWD, path, times, 0) == 0)
        #expect(try entries(below: "z").map(\.digest) == [ContentDigest(of: Array("z\n".utf8))])
        // The index may trust a file only once its ctime has passed, which its clock pretends.
        usleep(20_000)
        try sample.write("z", "Z\n")
        try #require(unsafe utimensat(AT_FDCWD, path, times, 0) == 0)
        #expect(try entries(below: "z").map(\.digest) == [ContentDigest(of: Array("Z\n".utf8))])
    }

    @Test(arguments: ["Z\n", "longer\n", ""]) func `are refused when they changed after they were hashed`(text: String)
        throws
    {
        let found = try entries(below: "z")
        try sample.write("z", text)
        #expect(throws: FileTreeError.changedWhileRead(path: "z")) { try contents(of: found) }
    }

    @Test func `are read as they were when they have only grown`() throws {
        let found = try entries(below: "z")
        try sample.write("z", "z\nmore\n")
        #expect(try contents(of: found) == ["z\n"])
    }

    @Test func `are refused when their directory became a link after they were hashed`() throws {
        let found = try entries(below: "a/x.txt")
        try FileManager.default.removeItem(at: sample.url.appendingPathComponent("a"))
        try sample.link("a", to: cache.folder.string + "/a")
        #expect(throws: FileTreeError.changedWhileRead(path: "a/x.txt")) { try contents(of: found) }
    }
}
