// What layers leave of each other, as `type=tar` shows it.
import Digests
import DockerOutputs
import Images
import Linux
import SystemPackage
import Testing

@testable import Layers

@Suite struct `The merged file system` {
    private let images: BuiltImages

    init() throws { images = try BuiltImages() }

    private func files(_ layers: [TarFile]..., sourceDate: Int64? = nil) async throws -> [TarFile] {
        try await images.write(images.stage(layers), to: "type=tar,dest=@/out.tar", sourceDate: sourceDate)
        return try TarFile.all(in: images.bytes("out.tar"))
    }

    @Test func `has the highest of each name, sorted, after its directory`() async throws {
        let found = try await files(
            [.directory("./"), .file("z", "1"), .file("/a/b/c", "2"), .file("d/old"), .file("f", "file")],
            [.file("z", "3"), .file("a/b/../e", "4"), .file("d", "5"), .directory("f/")])
        #expect(found.map(\.line) == ["a/", "a/b/", "a/b/c=2", "a/e=4", "d=5", "f/", "z=3"])
    }

    @Test func `lacks what whiteouts name`() async throws {
        let found = try await files(
            [.file("a"), .file("d/e/f"), .file("k/gone"), .file("k/kept")],
            [.file(".wh.a"), .file(".wh.d"), .file("k/.wh.gone"), .file(".wh.never"), .file(".wh..wh.plnk/1")],
            [.file("d/new")])
        #expect(found.map(\.line) == ["d/", "d/new=", "k/", "k/kept="])
    }

    @Test(arguments: ["d/.wh..wh..opq", ".wh.d"], [0, 1, 2])
    func `keeps the files of a mark's own layer, wherever the mark stands`(mark: String, place: Int) async throws {
        var upper: [TarFile] = [.file("d/new"), .file("d/sub/new")]
        upper.insert(.file(mark), at: place)
        let found = try await files([.file("d/old"), .file("d/sub/old"), .file("other")], upper)
        #expect(found.map(\.line) == ["d/", "d/new=", "d/sub/", "d/sub/new=", "other="])
    }

    @Test func `keeps the bytes of a hard link whose first name is removed or replaced`() async throws {
        let found = try await files(
            [
                .file("a", "one"), .link("b", to: "a"), .link("c", to: "b"), .file("z", "two"), .link("y", to: "./z"),
                .file("q", "three"), .link("p", to: "q"),
            ], [.file(".wh.a"), .file("z", "new")])
        #expect(found.map(\.line) == ["b=one", "c=>b", "p=three", "q=>p", "y=two", "z=new"])
    }

    @Test func `follows a link of the same layer inside the image, and hides one of a lower layer`() async throws {
        let found = try await files(
            [.directory("real"), .symlink("up", to: "../../real"), .file("up/a"), .symlink("low", to: "/real")],
            [.file("low/b")])
        #expect(found.map(\.line) == ["low/", "low/b=", "real/", "real/a=", "up->../../real"])
    }

    @Test func `keeps owners, modes, times, attributes and devices`() async throws {
        var tool = TarFile.file("d/tool", "x", mode: 0o4711)
        tool.entry.attributes = [ExtendedAttribute(name: Array("user.a".utf8), value: [1])]
        let device = TarFile("null", .character(DeviceNumber(major: 1, minor: 3)))
        let found = try await files([.directory("d", mode: 0o1777)], [tool, device]).map(\.entry)
        #expect(found.map(\.permissions) == [0o1777, 0o4711, 0o644])
        #expect(found.allSatisfy { $0.owner == 1234 && $0.group == 5678 && $0.modified.seconds == TarFile.time })
        #expect(found.map(\.attributes) == [[], tool.entry.attributes, []])
        #expect(found.last?.kind == device.entry.kind)
    }

    @Test func `has the source date on every entry`() async throws {
        #expect(try await files([.file("d/a")], sourceDate: 77).map(\.entry.modified.seconds) == [77, 77])
    }

    @Test func `has files that are larger than its buffer`() async throws {
        let text = (0..<100_000).map(String.init).joined()
        #expect(try await files([.file("a", "x"), .file("b", text)]).last?.bytes == Array(text.utf8))
    }

    @Test func `refuses a layer that reaches outside or makes no sense, and keeps the old archive`() async throws {
        let cases: [([TarFile], String)] = [
            ([.file("a/../../b")], "escapes the root"), ([.link("a", to: "../b")], "escapes the root"),
            ([.link("a", to: "missing")], "not a file of the image"),
            ([.directory("d"), .link("a", to: "d")], "not a file of the image"),
            ([.symlink("a", to: "a"), .file("a/b")], "loop of links"), ([.file("a"), .file("a/b")], "not a directory"),
            ([.file(".wh.a/b")], "whiteout name"),
        ]
        try images.put("out.tar", "old")
        for (layer, reason) in cases { #expect(await failure { _ = try await files(layer) }.contains(reason)) }
        #expect(try images.text("out.tar") == "old")
        #expect(try images.names("") == ["out.tar", "store"])
    }

    @Test func `takes nothing from a layer with another diff ID`() throws {
        let flat = try FlatFileSystem(spoolingAt: FilePath(images.root + "/spool"))
        let (wrong, right) = (try TarFile.archive([.file("a", "1")]), try TarFile.archive([.file("b", "2")]))
        #expect(throws: LayerError.wrongDiffID(expected: BlobDigest(of: right), actual: BlobDigest(of: wrong))) {
            try flat.add(ByteSource(wrong), expecting: BlobDigest(of: right))
        }
        try flat.add(ByteSource(right), expecting: BlobDigest(of: right))
        #expect(flat.finishImage() == nil)
        var bytes: [UInt8] = []
        try unsafe flat.writeTar { unsafe bytes += $0 }
        #expect(try TarFile.all(in: bytes).map(\.line) == ["b=2"])
    }

    @Test func `has a subdirectory for each platform, unless told otherwise`() async throws {
        let one = try images.stage([[.file("bin/a", "1"), .link("bin/l", to: "bin/a")]])
        let other = try images.stage([[.file(".wh.bin"), .file("bin/b", "2")]], platform: "linux/arm/v7")
        func lines() throws -> [String] { try TarFile.all(in: images.bytes("t")).map(\.line) }
        try await images.write(images.index(one, other), to: "type=tar,dest=@/t")
        #expect(
            try lines() == [
                "linux_amd64/", "linux_amd64/bin/", "linux_amd64/bin/a=1", "linux_amd64/bin/l=>linux_amd64/bin/a",
                "linux_arm_v7/", "linux_arm_v7/bin/", "linux_arm_v7/bin/b=2",
            ])
        try await images.write(images.index(one, other), to: "type=tar,dest=@/t,platform-split=false")
        #expect(try lines() == ["bin/", "bin/a=1", "bin/b=2", "bin/l=>bin/a"])
        try await images.write(other, to: "type=tar,dest=@/t,platform-split=true")
        #expect(try lines().first == "linux_arm_v7/")
        let clash = images.index(one, try images.stage([[.file("bin/a")]], platform: "linux/arm64"))
        let error = await failure { try await images.write(clash, to: "type=tar,dest=@/t,platform-split=false") }
        #expect(error.contains("both have \"bin/a\""))
    }
}
