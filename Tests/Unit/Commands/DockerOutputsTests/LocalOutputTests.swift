// `type=local`: the user's files, inside the destination only.
import DockerOutputs
import Foundation
import Glibc
import Linux
import Testing

@testable import Layers

@Suite struct `A local output` {
    private let images: BuiltImages

    init() throws {
        images = try BuiltImages()
        try images.put("outside/file", "safe")
        try images.put("out/mine", "kept")
    }

    @discardableResult
    private func write(_ layers: [TarFile]...) async throws -> WrittenOutputs {
        try await images.write(images.stage(layers), to: "@/out")
    }

    private func expectOutsideUntouched() throws {
        #expect(try images.names("outside") == ["file"])
        #expect(try images.text("outside/file") == "safe")
        #expect(try images.status("outside")?.modified.seconds != TarFile.time)
        #expect(try images.status("outside/file")?.linkCount == 1)
    }

    @Test func `has modes, times and links, and belongs to the user`() async throws {
        let written = try await write([
            .directory("d", mode: 0o750), .file("d/a", "text", mode: 0o777), .link("hard", to: "d/a"),
            .symlink("soft", to: "/d/a"), TarFile("pipe", .fifo, mode: 0o666),
            TarFile("null", .character(DeviceNumber(major: 1, minor: 3))),
        ])
        #expect(try images.names("out") == ["d", "hard", "mine", "pipe", "soft"])
        let found = try ["d", "d/a", "hard", "soft", "pipe"].map { try #require(try images.status("out/" + $0)) }
        #expect(found.map(\.kind) == [.directory, .regular, .regular, .symbolicLink, .fifo])
        #expect(found.map(\.permissions) == [0o750, 0o777, 0o777, 0o777, 0o666])
        #expect(found.allSatisfy { $0.owner == geteuid() && $0.modified.seconds == TarFile.time })
        #expect(found[1].identity == found[2].identity)
        #expect(try images.text("out/hard") == "text")
        #expect(written.imageID == nil && written.summary.joined().contains("device files left out: 1"))
    }

    @Test func `is written again over closed directories`() async throws {
        for text in ["first", "second"] {
            try await write([.directory("a", mode: 0), .file("a/f", text, mode: 0o400), .link("b", to: "a/f")])
            #expect(try images.text("out/b") == text)
            #expect(try images.status("out/a")?.permissions == 0)
        }
        try Kernel.changeMode(FileName(images.root + "/out/a"), 0o700)
    }

    @Test func `removes none of the user's files for a whiteout or a file in a directory's place`() async throws {
        try images.put("out/src/main.c", "code")
        try await write([.file(".wh.mine"), .file("src/.wh..wh..opq")])
        #expect(await failure { try await write([.file("src", "binary")]) }.contains("directory that is not empty"))
        #expect(try images.text("out/mine") == "kept" && images.text("out/src/main.c") == "code")
        #expect(try images.names("out") == ["mine", "src"])
    }

    @Test func `follows no symbolic link of the image`() async throws {
        let outside = images.root + "/outside"
        try await write(
            [
                .symlink("abs", to: outside), .file("abs/new"), .symlink("rel", to: "../outside"),
                .file("rel/file", "x"),
            ],
            [.symlink("low", to: outside)], [.file("low/file", "y")])
        try expectOutsideUntouched()
        #expect(try images.text("out/outside/file") == "x" && images.text("out/low/file") == "y")
    }

    @Test func `replaces links that are in the destination`() async throws {
        let (manager, root) = (FileManager.default, images.root)
        try manager.createSymbolicLink(atPath: root + "/out/d", withDestinationPath: "../outside")
        try manager.createSymbolicLink(atPath: root + "/out/soft", withDestinationPath: "../outside/file")
        try Kernel.link(
            FileName(root + "/outside/file"), at: Kernel.workingDirectory, to: FileName(root + "/out/hard"),
            newAt: Kernel.workingDirectory)
        try await write([.directory("d"), .file("d/file", "1"), .file("soft", "2"), .file("hard", "3")])
        try expectOutsideUntouched()
        #expect(try ["d/file", "soft", "hard"].map { try images.text("out/" + $0) } == ["1", "2", "3"])
    }

    @Test func `gets nothing of an image whose names or hard links lead outside`() async throws {
        let outside = images.root + "/outside"
        let layers: [[TarFile]] = [
            [.file("../outside/new")], [.link("a", to: "../outside/file")], [.link("a", to: outside + "/file")],
            [.symlink("s", to: outside), .link("a", to: "s/file")], [.link("a", to: "mine")],
        ]
        for layer in layers {
            #expect(await failure { try await write([.file("good")], layer) }.contains("is rejected"))
        }
        try expectOutsideUntouched()
        #expect(try images.names("out") == ["mine"])
    }

    @Test func `is created with its parents`() async throws {
        try await images.write(images.stage([[.file("a", "1")]]), to: "type=local,dest=@/new/deep")
        #expect(try images.text("new/deep/a") == "1")
    }
}
