// Stapel imports: which files are selected, what their checksums cover, and where they go.
import CLinux
import Digests
import Glibc
import Linux
import TestSupport
import Testing

@testable import Sandbox

// Safety: paths and small buffers are passed to system calls for the length of the call only.

extension CopyWorld {
    fileprivate func tree(_ add: String, includes: [String] = [], excludes: [String] = []) throws -> ImportTree {
        try ImportTree(in: world.root("src"), add: add, includes: includes, excludes: excludes)
    }

    fileprivate func take(
        _ add: String, to: String, includes: [String] = [], excludes: [String] = [], owner: String = "",
        group: String = ""
    ) throws {
        try tree(add, includes: includes, excludes: excludes)
            .copy(to: to, in: world.root("dst"), owner: owner, group: group)
    }

    fileprivate func source(_ name: String) -> String { world.path + "/src/" + name }
}

private func message(_ body: () throws -> Void) -> String {
    do { try body() } catch { return "\(error)" }
    return "no error"
}

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `Import checksums` {
    let copy: CopyWorld

    init() throws {
        copy = try CopyWorld()
        try copy.world.write("src/app/a.txt", "one\n")
    }

    @Test func `are werf's for a file and for a link beside it`() throws {
        #expect(try copy.tree("/app").checksums().md5 == "db10b9bc87bc40fdd71e1a7936da0206")
        #expect(try copy.tree("/app/a.txt").checksums().md5 == "db10b9bc87bc40fdd71e1a7936da0206")
        #expect(try copy.tree("/", includes: ["app"]).checksums().md5 == "db10b9bc87bc40fdd71e1a7936da0206")
        try copy.world.link("src/app/l", to: "a.txt")
        #expect(try copy.tree("/app").checksums().md5 == "2c2683a5ce0a341e51b0982e61925cb1")
        #expect(try copy.tree("/app", includes: ["none"]).checksums().md5 == "d41d8cd98f00b204e9800998ecf8427e")
    }

    @Test func `list whole paths in byte order, under the name that add has`() throws {
        let paths = ["a b", "a.txt", "a/x", "a0"]
        for path in paths { try copy.world.write("src/real/d/" + path) }
        try copy.world.link("src/alias", to: "/real")
        var lines = Digests.Hasher(.md5)
        for path in paths { lines.update("d41d8cd98f00b204e9800998ecf8427e  /alias/d/\(path)\n") }
        let expected = Hexadecimal.text(lines.finish())
        #expect(try copy.tree("/alias/d").checksums().md5 == expected)
    }

    @Test func `differ in the exact digest alone for what werf leaves out`() throws {
        let file = copy.source("app/a.txt")
        let opened = try Kernel.open(try FileName(file), flags: O_RDONLY)
        let changes: [() -> CInt] = [
            { unsafe chmod(file, 0o755) }, { unsafe chown(file, 5, 0) }, { unsafe chown(file, 5, 6) },
            { unsafe chmod(file, 0o4755) }, { unsafe linux_set_attribute(opened.raw, "user.note", "hi", 2) },
            { unsafe linux_set_attribute(opened.raw, "user.note", "ho", 2) },
            { unsafe mkdir(copy.source("app/empty"), 0o755) }, { unsafe chmod(copy.source("app"), 0o700) },
            { unsafe mkfifo(copy.source("app/pipe"), 0o644) },
        ]
        let first = try copy.tree("/app").checksums()
        var seen: Set = [first.exact]
        for (number, change) in changes.enumerated() {
            #expect(change() == 0)
            let changed = try copy.tree("/app").checksums()
            #expect(changed.md5 == first.md5 && seen.insert(changed.exact).inserted, "change \(number)")
        }
    }

    @Test func `tell a link from a file with its target as content`() throws {
        try copy.world.write("src/app/l", "a.txt", mode: 0o777)
        let file = try copy.tree("/app").checksums()
        #expect(unsafe unlink(copy.source("app/l")) == 0)
        try copy.world.link("src/app/l", to: "a.txt")
        let link = try copy.tree("/app").checksums()
        #expect(file.md5 == link.md5 && file.exact != link.exact)
    }

    @Test func `ignore times, files that are not selected, and the host's root directory`() throws {
        let before = try copy.tree("/", includes: ["**/*.txt"]).checksums()
        try copy.world.setTime("src/app/a.txt", 5)
        try copy.world.write("src/app/b.log")
        try copy.world.write("src/run/c.txt")
        #expect(unsafe chmod(copy.source(""), 0o700) == 0)
        #expect(try copy.tree("/", includes: ["**/*.txt"]).checksums() == before)
    }
}

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `Importing files` {
    let copy: CopyWorld
    var world: World { copy.world }

    init() throws {
        copy = try CopyWorld()
        for path in ["a.txt", "b.log", "sub/c.txt", "logs/d.log"] { try world.write("src/app/" + path, path) }
        try world.folder("src/app/empty")
    }

    @Test(
        arguments: [
            ([], [], "a.txt b.log empty/ logs/ logs/d.log sub/ sub/c.txt"),
            (["**/*.txt"], [], "a.txt empty/ logs/ sub/ sub/c.txt"),
            (["*.txt", "empty"], [], "a.txt empty/"), ([], ["**/*.log", "sub"], "a.txt empty/ logs/"),
            (["sub", "logs"], ["logs/d.log"], "logs/ sub/ sub/c.txt"), (["none"], [], ""),
        ] as [([String], [String], String)])
    func `follows the globs`(_ includes: [String], _ excludes: [String], _ expected: String) throws {
        try copy.take("/app", to: "/x/y", includes: includes, excludes: excludes)
        #expect(try world.tree("dst/x/y").joined(separator: " ") == expected)
    }

    @Test func `merges a directory, and puts a file at or into the destination`() throws {
        try world.write("dst/to/sub/c.txt", "old")
        try world.write("dst/to/sub/kept")
        try world.write("dst/old", "old")
        try copy.take("/app/sub", to: "/to/sub")
        for to in ["/to", "/new/name", "/old"] { try copy.take("/app/a.txt", to: to) }
        #expect(
            try copy.made() == ["new/", "new/name", "old", "to/", "to/a.txt", "to/sub/", "to/sub/c.txt", "to/sub/kept"])
        #expect(try world.read("dst/to/sub/c.txt") == "sub/c.txt" && world.read("dst/old") == "a.txt")
    }

    @Test func `follows a link as add only to a directory`() throws {
        try world.link("src/file", to: "/app/a.txt")
        try world.link("src/dangling", to: "none")
        try world.link("src/loop", to: "loop")
        try world.link("src/directory", to: "/app/sub")
        for name in ["file", "dangling", "loop", "directory"] { try copy.take("/" + name, to: "/" + name) }
        #expect(try copy.made() == ["dangling", "directory/", "directory/c.txt", "file", "loop"])
        #expect(try world.target(of: "dst/file") == "/app/a.txt")
    }

    @Test func `follows links to directories in the target, and replaces other files`() throws {
        try world.folder("dst/usr/app")
        try world.folder("dst/elsewhere")
        try world.link("dst/app", to: "usr/app")
        try world.link("dst/usr/app/sub", to: "/elsewhere")
        try world.link("dst/usr/app/logs", to: "/none")
        try world.link("dst/usr/app/a.txt", to: "/elsewhere/victim")
        try world.write("dst/usr/app/empty")
        try world.folder("dst/usr/app/b.log")
        try copy.take("/app", to: "/app")
        #expect(
            try copy.made().joined(separator: " ") == "app elsewhere/ elsewhere/c.txt usr/ usr/app/ usr/app/a.txt "
                + "usr/app/b.log usr/app/empty/ usr/app/logs/ usr/app/logs/d.log usr/app/sub")
        #expect(try world.read("dst/usr/app/a.txt") == "a.txt")
    }

    @Test func `stays inside both roots`() throws {
        try world.link("src/absolute", to: world.path + "/outside")
        try world.link("src/relative", to: "../outside")
        for add in ["/absolute/canary", "/relative/canary", "/../outside/canary"] {
            #expect(message { try copy.take(add, to: "/x") }.contains("No such file or directory"), "\(add)")
        }
        try world.link("dst/up", to: "../outside")
        try world.link("dst/in/sub", to: world.path + "/outside")
        try world.link("dst/canary", to: "../outside/canary")
        try copy.take("/app/sub", to: "/up")
        try copy.take("/app", to: "/in")
        try copy.take("/app/a.txt", to: "/canary")
        #expect(try world.tree("dst/outside") == ["c.txt"] && world.tree("dst/in/sub") == ["c.txt"])
        try copy.expectCanary()
    }

    @Test func `leaves out the system directories of the root only`() throws {
        for name in ["proc", "sys", "dev", "run", ".werf", "opt/run"] { try world.write("src/\(name)/x") }
        try copy.take("/", to: "/", includes: ["**/*"], excludes: ["app"])
        #expect(try copy.made() == ["opt/", "opt/run/", "opt/run/x"])
        try world.link("src/var/run", to: "/run")
        for add in ["/run/x", "/var/run"] {
            #expect(message { try copy.take(add, to: "/x") }.contains("nothing in /run is imported"))
        }
    }

    @Test func `keeps modes, owners, times, attributes and special files, but no hard links`() throws {
        let file = try Kernel.open(try FileName(copy.source("app/a.txt")), flags: O_RDONLY)
        #expect(unsafe chown(copy.source("app/a.txt"), 5, 6) == 0 && chmod(copy.source("app/a.txt"), 0o4711) == 0)
        #expect(unsafe linux_set_attribute(file.raw, "user.note", "hi", 2) == 0)
        #expect(unsafe link(copy.source("app/a.txt"), copy.source("app/same")) == 0)
        #expect(unsafe mkfifo(copy.source("app/pipe"), 0o600) == 0 && chmod(copy.source("app"), 0o750) == 0)
        for (path, time) in [("app/a.txt", 10), ("app/sub", 20), ("app", 30)] as [(String, Int64)] {
            try world.setTime("src/" + path, time)
        }
        try copy.take("/app", to: "/to")
        let made = try #require(try world.status("dst/to/a.txt"))
        #expect(made.permissions == 0o4711 && made.owner == 5 && made.group == 6 && made.linkCount == 1)
        #expect(
            try ["to/a.txt", "to/sub", "to"].map { try world.status("dst/" + $0)?.modified.seconds } == [10, 20, 30])
        #expect(try world.status("dst/to")?.permissions == 0o750 && world.status("dst/to/pipe")?.kind == .fifo)
        let opened = try Kernel.open(try FileName(world.path + "/dst/to/a.txt"), flags: O_RDONLY)
        #expect(FileAttributes.ofLayer(opened) == [Array("user.note".utf8), Array("hi".utf8)])
    }

    @Test func `takes the names of owners from the target`() throws {
        try world.write("src/etc/passwd", "app:x:1:1::/:/bin/sh\n")
        try world.write("dst/etc/passwd", "app:x:70:71::/:/bin/sh\n")
        try world.write("dst/etc/group", "staff:x:50:\n")
        #expect(unsafe chown(copy.source("app/a.txt"), 5, 6) == 0)
        try copy.take("/app", to: "/parent/both", owner: "app", group: "staff")
        try copy.take("/app/a.txt", to: "/user", owner: "app")
        try copy.take("/app/a.txt", to: "/group", group: "9")
        let owners = try ["parent", "parent/both", "parent/both/sub/c.txt", "user", "group"].map {
            try copy.owner($0).map { "\($0.uid):\($0.gid)" }
        }
        #expect(owners == ["0:0", "70:50", "70:50", "70:6", "5:9"])
        #expect(message { try copy.take("/app", to: "/x", owner: "ghost") }.contains("no user \"ghost\""))
        #expect(message { try copy.take("/app", to: "/x", group: "ghost") }.contains("no group \"ghost\""))
    }

    @Test func `names what is wrong`() throws {
        try world.write("dst/file")
        try world.write("dst/full/a.txt/x")
        try world.link("src/loop", to: "loop")
        let cases = [
            ("/none", "/x", "cannot import /none: No such file"), ("/app/a.txt/x", "/x", "No such file"),
            ("/loop/x", "/x", "form a loop"), ("/app", "/file", "/file, which is not a directory"),
            ("/app/a.txt", "/file/x", "cannot import to /file/x"),
            ("/app", "/full", "/full/a.txt, which is a directory"),
        ]
        for (add, to, text) in cases {
            let said = message { try copy.take(add, to: to) }
            #expect(said.contains(text), "\(said)")
        }
        #expect(message { try copy.take("/app", to: "/x", includes: ["{a"]) }.contains("{a"))
        try world.folder("src/deep" + String(repeating: "/d", count: FileCopier.depthMax))
        #expect(message { _ = try copy.tree("/deep").checksums() }.contains("nested more than 200"))
    }
}
