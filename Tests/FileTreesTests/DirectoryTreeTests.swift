// A plain directory as a file tree: what it holds, when its ids change, and what is never read.
import Foundation
import Glibc
import GoCompat
import SystemPackage
import Testing

@testable import FileTrees

@Suite struct `A directory tree` {
    let sample: SampleTree
    let cache: SampleTree

    init() throws { (sample, cache) = (try SampleTree(), try SampleTree()) }

    /// The index believes that all files were written an hour ago, so it keeps their hashes.
    private func open(_ matcher: any PathMatcher = AllPaths()) throws -> DirectoryTree {
        let index = FileIndex(cacheDirectory: cache.folder, clock: { FileIdentity.clock() + 3_600_000_000_000 })
        return try DirectoryTree(sample.folder, matching: matcher, hasher: TreeHasher(threadCount: 2, index: index))
    }

    private func listing(_ tree: FileTree) throws -> [String] {
        try tree.files().map { "\(GoPath.text($0.path)) \($0.kind)" }
    }

    private func contents(of path: String, in directory: DirectoryTree) throws -> [String] {
        var sink = CollectingSink()
        try directory.read(directory.tree.files(scope: Array(path.utf8)), into: &sink)
        return sink.contents.map { String(decoding: $0, as: UTF8.self) }
    }

    @Test func `lists files in the order of a commit, and finds each by its path`() throws {
        try sample.makeFolder("empty/too")
        try sample.write("a0", "")
        let tree = try open().tree
        #expect(try listing(tree) == listing(DiskTree(sample.folder).tree))
        for file in try tree.files() { #expect(try tree.node(at: file.path)?.id == file.id) }
        #expect(try tree.node(at: Array("empty".utf8)) == nil)
    }

    @Test func `has a .git like any other directory`() throws {
        try sample.write(".git/HEAD", "ref\n")
        #expect(try contents(of: ".git", in: open()) == ["ref\n"])
    }

    @Test func `gives digests without reading again, and keeps them apart from git's ids`() throws {
        let directory = try open()
        let files = try directory.tree.files(scope: Array("z".utf8))
        try FileManager.default.removeItem(at: sample.url.appendingPathComponent("z"))
        let digests = try BlobHashes(cacheDirectory: cache.folder).digests(of: files, from: directory)
        #expect(digests == [ContentDigest(of: Array("z\n".utf8))])
        #expect(files.map(\.isGitBlob) == [false])
        #expect(files.map(\.id.hex) != digests.map(\.hex))
    }

    @Test func `opens nothing that the matcher rejects`() throws {
        try sample.makeFifo("b/pipe")
        try sample.makeFifo("pipe")
        #expect(throws: FileTreeError.self) { try open() }
        #expect(
            try listing(open(ExcludeGlobs(["b", "pipe", "a/y.txt"])).tree) == [
                "a.b file", "a/x.txt file", "link link", "z file",
            ])
    }

    @Test func `is empty when nothing matches`() throws {
        #expect(try open(BasePath("absent")).tree.fileCount == 0)
    }

    @Test func `follows no link`() throws {
        try sample.link("out", to: cache.folder.string)
        #expect(try contents(of: "out", in: open()) == [cache.folder.string])
    }

    @Test func `gets another id from an edit that keeps size and time, a mode and a name`() throws {
        let path = sample.folder.string + "/b/c/deep.txt"
        let times = Array(repeating: timespec(tv_sec: 1_000, tv_nsec: 0), count: 2)
        try #require(unsafe utimensat(AT_FDCWD, path, times, 0) == 0)
        var ids = [try open().tree.root.id]
        #expect(try open().tree.root.id == ids[0])
        // The index may trust a file only once its ctime has passed, which the clock of `open` pretends.
        usleep(20_000)
        try sample.write("b/c/deep.txt", "DEEP\n")
        try #require(unsafe utimensat(AT_FDCWD, path, times, 0) == 0)
        ids.append(try open().tree.root.id)
        try #require(unsafe chmod(path, 0o755) == 0)
        ids.append(try open().tree.root.id)
        try #require(unsafe rename(path, path + "2") == 0)
        ids.append(try open().tree.root.id)
        #expect(Set(ids).count == 4)
    }

    @Test(arguments: ["Z\n", "longer\n", ""]) func `refuses a file that changed after it was hashed`(text: String)
        throws
    {
        let directory = try open()
        try sample.write("z", text)
        #expect(throws: FileTreeError.changedWhileRead(path: "z")) { try contents(of: "z", in: directory) }
    }

    @Test func `refuses a directory that became a link after it was hashed`() throws {
        let directory = try open()
        try FileManager.default.removeItem(at: sample.url.appendingPathComponent("a"))
        try sample.link("a", to: cache.folder.string + "/a")
        #expect(throws: FileTreeError.throughLink(path: sample.folder.string + "/a/x.txt")) {
            try contents(of: "a/x.txt", in: directory)
        }
    }
}
