// Build contexts that come from a client: their entries, symlinks in sources, and transfers that go wrong.
import FileTrees
import GRPC
import GoCompat
import Linux
import SystemPackage
import Testing

@testable import BuildKitSession

@Suite struct `A context from a client` {
    let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func `has the entries of the same directory on disk`() async throws {
        let tree = try Scratch()
        let (root, here) = (tree.path, Kernel.workingDirectory)
        func name(_ path: String) throws -> FileName { try FileName(root.string + "/" + path) }
        for path in ["a", "a/empty", "a-b"] { try Kernel.makeDirectory(name(path), at: here, mode: 0o750) }
        for (path, count) in [("a/x", 3), ("a.txt", 0), ("a-b/big", 1_500_000), ("a0", 1)] {
            try Kernel.writeFile(name(path), at: here, (0..<count).map { UInt8($0 % 101) }, mode: 0o640)
        }
        try Kernel.changeMode(name("a0"), 0o4711)
        try Kernel.setTimes(name("a0"), at: here, accessed: nil, modified: FileTime(seconds: 77))
        try Kernel.makeSymbolicLink(name("a/link"), at: here, to: "../a-b")
        try Kernel.makeNode(name("a/fifo"), at: here, .fifo, mode: 0o600, device: .whiteout)
        let session = scratch.session { try await DirectorySender(root).send(over: $2) }
        let (sent, disk) = (try await session.context(), DirectoryFiles(root, hasher: TreeHasher()))
        let noX = IgnoreFile(isIgnored: { $0.last == UInt8(ascii: "x") }, shouldGoThrough: { _ in false })
        for matcher in [AllPaths(), BasePath("a"), BasePath("a/link"), BasePath("a/none"), noX] as [any PathMatcher] {
            for isHashed in [true, false] {
                let expected = try disk.entries(matching: matcher, isHashed: isHashed).map { "\($0)" }
                #expect(try sent.entries(matching: matcher, isHashed: isHashed).map { "\($0)" } == expected)
            }
        }
        #expect(try sent.texts() == disk.texts())
        #expect(try sent.linkTarget(at: Array("a/link".utf8)) == Array("../a-b".utf8))
        #expect(try sent.linkTarget(at: Array("a/link/big".utf8)) == nil)
        #expect(try tree.fileCount == 4)
    }

    @Test func `has what symlinks in sources lead to`() async throws {
        let client = FakeClient([
            .directory("[r]"), FakeEntry("[r]/z", "3"), .link("l", to: "real"), .link("odd", to: "/[r]"),
            FakeEntry("other", "4"), .directory("real"), FakeEntry("real/a", "1"), FakeEntry("real/b", "2"),
        ])
        let session = scratch.session(client.handler)
        #expect(try await session.context(["l/a", "l/b"]).texts() == ["l": "real", "real/a": "1", "real/b": "2"])
        #expect(client.requested == ["real/a", "real/b"])
        #expect(try await session.context(["od*"]).texts()["[r]/z"] == "3")
        let entries = try await session.context(["real/*.none"]).entries(matching: AllPaths(), isHashed: false)
        #expect(entries.first?.path == Array("real".utf8))
    }

    @Test func `copies hard links, and fails only where a device or an unsent file is taken`() async throws {
        var unreadable = FakeEntry("u")
        unreadable.stat.byteCount = 5
        let client = FakeClient([
            FakeEntry("a", "1"), FakeEntry("b", link: "a"), FakeEntry("d", type: .device), unreadable,
        ])
        let context = try await scratch.session(client.handler).context()
        #expect(
            try context.entries(matching: BasePath("b"), isHashed: true).map(\.digest) == [ContentDigest(of: [0x31])])
        #expect(throws: FileTreeError.specialFile(path: "d", kind: "block device")) {
            try context.entries(matching: BasePath("d"), isHashed: true)
        }
        #expect(throws: FileTreeError.notSent(path: "u")) {
            try context.entries(matching: BasePath("u"), isHashed: true)
        }
    }

    @Test func `applies ignore patterns that the client would misread`() async throws {
        let client = FakeClient([FakeEntry("!a", "1"), FakeEntry("b", "2")])
        #expect(try await scratch.session(client.handler).context(ignore: ["/!a"]).texts() == ["b": "2"])
        #expect(client.calls.first?.values(of: "exclude-patterns") == [])
    }

    @Test func `asks for more files than flow control has room for`() async throws {
        let client = FakeClient((10..<50).map { FakeEntry("f\($0)", "\($0)") })
        #expect(try await scratch.session(client.handler).context().texts()["f49"] == "49")
    }

    /// Lists two files, and answers the requests for them with `packets`.
    private func session(answering packets: [Packet]) -> ClientSession {
        scratch.session { _, _, stream in
            for path in ["a", "b"] { try await stream.send(Packet(.stat, stat: FakeEntry(path, "xx").stat).encoded) }
            try await stream.send([])
            for _ in 0..<2 { _ = try await stream.nextPacket() }
            for packet in packets { try await stream.send(packet.encoded) }
        }
    }

    private func data(_ id: Int, _ text: String) -> Packet { Packet(.data, id: id, data: Array(text.utf8)) }

    @Test func `takes pieces that are mixed, and files that grew`() async throws {
        let packets = [
            data(0, "1"), data(1, "a"), data(0, "23"), data(1, "b"), data(1, ""), data(0, ""), Packet(.finish),
        ]
        #expect(try await session(answering: packets).context().texts() == ["a": "123", "b": "ab"])
    }

    @Test func `leaves no file when the transfer fails`() async throws {
        let cases = [
            ([data(0, "1"), data(7, "1")], "other than the files"),
            ([data(0, ""), data(0, "1")], "other than the files"),
            ([data(0, "1")], "before it was complete"), ([Packet(.error, data: Array("disk".utf8))], "reports: disk"),
        ]
        for (packets, words) in cases {
            #expect(await failure { _ = try await session(answering: packets).context() }.contains(words))
            #expect(try scratch.fileCount == 0)
        }
    }

    @Test func `gives named files through symlinks`() async throws {
        let client = FakeClient([
            .link("Dockerfile", to: "../d/real"), .directory("d"), FakeEntry("d/real", "FROM"), FakeEntry("empty"),
            .link("loop", to: "loop"), FakeEntry("x1", "no"),
        ])
        let session = scratch.session(client.handler)
        let files = try await session.files(["Dockerfile", "empty", "x*", ".dockerignore"], in: "dockerfile")
        #expect(files == ["Dockerfile": Array("FROM".utf8), "empty": []])
        #expect(client.requested == ["d/real"])
        #expect(client.calls.first?.values(of: "dir-name") == ["dockerfile"])
        #expect(await failure { _ = try await session.files(["loop"], in: "d") }.contains("too many symbolic links"))
    }
}
