// Git archives and patches written into a root: modes, owners, removals, and links that must not be followed.
import Linux
import Testing

@testable import Sandbox

@Suite(.enabled(if: Ground.isReady, Ground.need)) struct `Git files` {
    private let copying: CopyWorld
    private var world: World { copying.world }

    init() throws { copying = try CopyWorld() }

    private func apply(
        to directory: String = "/app", removing removed: [String] = [],
        _ change: (inout GitFileWriter.Request) -> Void = { _ in }
    ) throws {
        var request = GitFileWriter.Request(directory: directory)
        request.removed = removed.map { Array($0.utf8) }
        request.source = try world.tree("src").isEmpty ? nil : world.root("src")
        change(&request)
        try GitFileWriter.apply(request, to: world.root("dst"))
    }

    /// `mode uid:gid` of each.
    private func facts(_ paths: String...) throws -> [String] {
        try paths.map { path in
            let status = try #require(try world.status("dst/" + path))
            return "\(String(status.permissions, radix: 8)) \(status.owner):\(status.group)"
        }
    }

    private func failure(_ body: () throws -> Void) -> String {
        do { try body() } catch { return "\(error)" }
        return ""
    }

    @Test func `get werf's modes and the image's owners`() throws {
        try world.write("dst/etc/passwd", "shop:x:12:13::/:\n")
        try world.write("src/bin/run", mode: 0o755)
        try world.link("src/link", to: "bin/run")
        try apply(to: "/srv/app") {
            $0.owner = "shop"
            $0.group = "50"
        }
        #expect(
            try facts("srv", "srv/app", "srv/app/bin", "srv/app/bin/run", "srv/app/link")
                == ["755 0:0", "755 12:50", "775 12:50", "755 12:50", "777 12:50"])
        try apply {
            $0.owner = "shop"
            $0.isSingleFile = true
        }
        #expect(try facts("app", "app/link") == ["755 0:0", "777 12:0"])
        #expect(failure { try apply { $0.owner = "nobody" } }.contains("no user \"nobody\""))
        #expect(failure { try apply { $0.group = "none" } }.contains("no group \"none\""))
    }

    @Test func `of a patch leave existing directories to their owners`() throws {
        try world.folder("dst/app/logs", mode: 0o1777)
        try world.write("src/logs/new/file")
        try apply {
            $0.owner = "7"
            $0.isPatch = true
        }
        #expect(try facts("app", "app/logs", "app/logs/new") == ["755 0:0", "1777 0:0", "775 7:0"])
        try apply { $0.owner = "7" }
        #expect(try facts("app", "app/logs") == ["755 7:0", "1777 7:0"])
    }

    @Test func `are removed with the directories that they leave empty`() throws {
        for path in ["a/b/c", "kept/file", "kept/built", "was-file/built"] { try world.write("dst/app/" + path) }
        try apply(removing: ["a/b/c", "kept/file", "was-file", "never/there"])
        #expect(try world.tree("dst/app") == ["kept/", "kept/built", "was-file/", "was-file/built"])
        try apply(removing: ["kept/built", "was-file/built"])
        #expect(try copying.made() == ["app/"])
        #expect(failure { try apply(removing: ["../app"]) }.contains("not a path below /app"))
    }

    @Test func `change between file and directory`() throws {
        for path in ["one", "two/old", "two/built"] { try world.write("dst/app/" + path) }
        try world.write("src/one/new")
        try world.write("src/two")
        #expect(failure { try apply() }.contains("/app/two: the image has a directory with files there"))
        try apply(removing: ["one", "two/old"])
        #expect(try world.tree("dst/app") == ["one/", "one/new", "two"])
        #expect(failure { try apply(to: "/app/two") }.contains("/app/two, which is not a directory"))
    }

    @Test func `follow links to the mapping's directory inside the root only`() throws {
        try world.link("dst/app", to: "../outside")
        try world.write("src/canary", "new")
        try apply(removing: ["canary"])
        #expect(try world.read("dst/outside/canary") == "new")
        try copying.expectCanary()
    }

    @Test func `replace links below it that lead to no directory of the root`() throws {
        let outside = world.path + "/outside"
        for name in ["directory", "other"] { try world.link("dst/app/" + name, to: outside) }
        try world.link("dst/app/file", to: outside + "/canary")
        try world.write("src/directory/canary")
        try world.write("src/file", "new")
        try apply(removing: ["other/canary"])
        #expect(try world.tree("dst/app") == ["directory/", "directory/canary", "file", "other"])
        #expect(try world.read("dst/app/file") == "new")
        try copying.expectCanary()
    }

    @Test func `go through links to directories of the root`() throws {
        for name in ["sh", "old"] { try world.write("dst/usr/bin/" + name) }
        try world.link("dst/bin", to: "/usr/bin")
        try world.write("src/bin/tool")
        try apply(to: "/", removing: ["bin/old"]) { $0.owner = "7" }
        #expect(try copying.made() == ["bin", "usr/", "usr/bin/", "usr/bin/sh", "usr/bin/tool"])
        #expect(try facts("usr/bin") == ["755 0:0"])
    }

    @Test func `keep a directory whose only file is renamed`() throws {
        try world.write("dst/app/uploads/old")
        try world.folder("dst/app/uploads", mode: 0o1777)
        try world.write("src/uploads/new")
        try apply(removing: ["uploads/old"]) {
            $0.owner = "7"
            $0.isPatch = true
        }
        #expect(try world.tree("dst/app") == ["uploads/", "uploads/new"] && facts("app/uploads") == ["1777 0:0"])
    }

    @Test func `find mount points emptied inside the root only`() throws {
        for path in ["cache/old/file", "file"] { try world.write("dst/" + path) }
        try world.link("dst/out", to: "../outside")
        try world.link("dst/top", to: "/")
        let root = try world.root("dst")
        for path in ["/cache", "/file", "/out", "/none"] { try root.removeContent(at: path) }
        #expect(failure { try root.removeContent(at: "/top") }.contains("it is the root of the image"))
        #expect(try copying.made() == ["cache/", "out", "top"])
        try copying.expectCanary()
    }
}
