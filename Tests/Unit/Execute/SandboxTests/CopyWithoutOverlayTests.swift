// A copy that mounts nothing gives the layer that the kernel's overlay gives, or leaves the work to it.
import CLinux
import Glibc
import GoCompat
import Layers
import Linux
import SystemPackage
import TestSupport
import Testing

@testable import Sandbox

// Safety: paths and small buffers are passed to system calls for the length of the call only.

/// Lower layers and a source, in which every entry has an owner, a mode and a time of its own.
private struct Stack {

    let world: World
    private(set) var lower: [String]
    private var copies = 0

    /// Entries are `file`, `directory/`, `link>target`, `whiteout!`, `opaque/!`, `fifo|`, and `file@` or `directory/@` with an
    /// attribute. Layers are top first.
    init(layers: [[String]], source: [String]) throws {
        let world = try World()
        self.world = world
        lower = try layers.indices.map { try world.folder("layer\($0)") }
        for name in ["source", "merged"] { try world.folder(name) }
        let entries = layers.enumerated().flatMap { number, layer in layer.map { "layer\(number)/\($0)" } }
        for entry in entries + source.map({ "source/" + $0 }) { try make(entry) }
        for (number, entry) in try world.tree("").enumerated() {
            let name = try FileName(world.path + "/" + entry)
            let owner = FileOwner(uid: 100 + UInt32(number), gid: 500 + UInt32(number))
            try Kernel.chown(name, at: Kernel.workingDirectory, owner)
            if try world.status(entry)?.kind != .symbolicLink {
                try Kernel.changeMode(name, [0o755, 0o2750, 0o1777, 0o700, 0o4711][number % 5])
            }
            try world.setTime(entry, 1_000_000 + Int64(number * 7919 % 101))
        }
    }

    private func make(_ entry: String) throws {
        let name = String(entry.prefix { !">!@|".contains($0) })
        let mark = entry.dropFirst(name.count)
        let path = try FileName(world.path + "/" + name)
        try world.folder(String(name[..<(name.lastIndex(of: "/") ?? name.startIndex)]))
        switch (mark.first, name.hasSuffix("/")) {
        case (">", _): try world.link(name, to: String(mark.dropFirst()))
        case ("!", true): try set("trusted.overlay.opaque", on: path)
        case ("!", false):
            try Kernel.makeNode(path, at: Kernel.workingDirectory, .character, mode: 0, device: .whiteout)
        case ("|", _): try Kernel.makeNode(path, at: Kernel.workingDirectory, .fifo, mode: 0o600, device: .whiteout)
        case (_, true): break
        case (_, false): try world.write(name, "app:x:\(name.utf8.first { (48...57).contains($0) } ?? 1):7::/:\n")
        }
        if mark == "@" { try set("user.note", on: path) }
    }

    private func set(_ attribute: String, on path: FileName) throws {
        let file = try Kernel.open(path, flags: O_RDONLY)
        try #require(unsafe linux_set_attribute(file.raw, attribute, "y", 1) == 0)
        withExtendedLifetime(file) {}
    }

    /// Whether it was done without an overlay.
    mutating func compare(
        _ patterns: [String], to destination: String, origin: CopySource.Origin = .context, times: LayerTimes = .kept,
        _ change: (inout CopyRequest) throws -> Void = { _ in }
    ) throws -> Bool {
        copies += 1
        let source = CopySource(root: try world.root("source"), origin: origin, patterns: patterns)
        var request = CopyRequest(sources: [source], destination: destination)
        try change(&request)
        let direct = try world.folder("direct\(copies)")
        guard try copyWithoutOutline(request, into: direct, over: lower) == .done else {
            #expect(try world.tree("direct\(copies)") == [])
            return false
        }
        let (upper, merged) = (try world.folder("upper\(copies)"), world.path + "/merged")
        try Overlay(lower: lower, writable: .init(upper: upper, work: world.folder("work\(copies)"))).mount(at: merged)
        let result = Result { try FileCopier.copy(request, into: RootDirectory(path: merged)) }
        try Overlay.unmount(merged)
        _ = try result.get()
        // No time is the clock's, so the comparison does not depend on when it runs.
        for entry in try world.tree("direct\(copies)") where times == .kept {
            let status = try #require(try world.status("direct\(copies)/" + entry))
            #expect(status.modified.seconds < 2_000_000)
        }
        let writer = LayerWriter(times: times)
        #expect(
            try writer.summarize(FilePath(direct)) == writer.summarize(FilePath(upper)), "\(patterns) to \(destination)"
        )
        return true
    }

    /// Copies with an outline, first without the layers, and puts the result on top. Gives whether the outline was enough.
    mutating func stack(_ pattern: String, to destination: String, _ outline: inout LowerOutline?) throws -> Bool {
        copies += 1
        let source = CopySource(root: try world.root("source"), origin: .context, patterns: [pattern])
        let request = CopyRequest(sources: [source], destination: destination)
        let (plain, outlined) = (try world.folder("plain\(copies)"), try world.folder("outlined\(copies)"))
        let expected = try copyWithoutOutline(request, into: plain, over: lower)
        let upper = try RootDirectory(path: outlined)
        let isEnough = try FileCopier.copyWithoutOverlay(request, into: upper, over: nil, outline: &outline) == .done
        let outcome =
            isEnough ? .done : try FileCopier.copyWithoutOverlay(request, into: upper, over: lower, outline: &outline)
        let writer = LayerWriter(times: .kept)
        #expect(outcome == expected, "\(pattern) to \(destination)")
        #expect(
            try writer.summarize(FilePath(plain)) == writer.summarize(FilePath(outlined)),
            "\(pattern) to \(destination)")
        lower.insert(outlined, at: 0)
        return isEnough
    }

    /// The same for a disposable source, which it uses up. Gives what is left of that.
    func move(
        _ patterns: [String], to destination: String, _ change: (inout CopyRequest) throws -> Void = { _ in }
    ) throws -> (outcome: DirectCopy, left: [String]) {
        let before = try world.tree("source")
        for entry in before {
            try Kernel.chown(FileName("\(world.path)/source/\(entry)"), at: Kernel.workingDirectory, .root)
        }
        var source = CopySource(root: try world.root("source"), origin: .context, patterns: patterns)
        source.isDisposable = true
        var request = CopyRequest(sources: [source], destination: destination)
        try change(&request)
        let (upper, direct, merged) = (try world.folder("upper"), try world.folder("direct"), world.path + "/merged")
        try Overlay(lower: lower, writable: .init(upper: upper, work: world.folder("work"))).mount(at: merged)
        let result = Result { try FileCopier.copy(request, into: RootDirectory(path: merged)) }
        try Overlay.unmount(merged)
        let outcome = try copyWithoutOutline(request, into: direct, over: lower)
        let (left, writer) = (try world.tree("source"), LayerWriter(times: .kept))
        if outcome == .done {
            _ = try result.get()
            #expect(try writer.summarize(FilePath(direct)) == writer.summarize(FilePath(upper)), "\(request)")
        } else {
            #expect(outcome == .needsOverlay(isSourceIntact: left == before))
        }
        return (outcome, left)
    }
}

@Suite(.tags(.io), .enabled(if: Ground.isReady, Ground.need)) struct `Copying without an overlay` {
    private func stack() throws -> Stack {
        try Stack(
            layers: [
                ["usr/lib/", "gone!", "hidden/!", "etc/passwd", "over/"],
                ["usr/lib/file", "usr/dir/sub/", "gone/old/", "hidden/old/", "hidden/file/", "over", "marked/@"],
                ["etc/passwd", "etc/group", "lib>usr/lib", "over/file/", "pipe|", "usr/dir/marked/@"],
            ], source: ["file", "dir/sub/x", "dir/link>sub", "top/marked/x", "marked@", "odd/pipe|"])
    }

    @Test func `plain destinations need none`() throws {
        var stack = try stack()
        let directories = [
            "/", "/new/er/", "/usr/lib", "/usr/dir/", "/gone/old/", "/hidden/old/", "/hidden/", "/over/",
        ]
        for destination in directories {
            #expect(try stack.compare(["file"], to: destination))
            #expect(try stack.compare(["dir", "file"], to: destination, origin: .image))
            #expect(try stack.compare(["nothing*"], to: destination))
        }
        for destination in ["/usr/lib/file", "/gone", "/hidden/file", "/usr/new/file"] {
            #expect(try stack.compare(["file"], to: destination))
        }
        #expect(
            try stack.compare(["dir"], to: "/usr/new") {
                $0.owner = "app:app"
                $0.mode = "640"
            })
        #expect(try stack.compare(["dir/sub/x"], to: "/usr/") { $0.keepsParents = true })
        #expect(try stack.compare(["dir"], to: "/usr/dir") { $0.excludes = try IgnorePatterns(flags: ["sub"]) })
        #expect(
            try stack.compare([], to: "/usr/lib/", times: .fixed(0)) {
                $0.inlineFiles = [.init(name: "file", content: [1])]
            })
    }

    @Test func `links, attributes, special files, archives and errors are left to the overlay`() throws {
        var stack = try stack()
        for destination in ["/lib/", "/lib/file", "/lib", "/marked/", "/pipe", "/usr/lib/file/", "/usr/lib/file/x"] {
            #expect(try !stack.compare(["file"], to: destination), "\(destination)")
        }
        #expect(try !stack.compare(["top"], to: "/usr/dir"))
        #expect(try !stack.compare(["dir"], to: "/usr/lib/file"))
        #expect(try !stack.compare(["file", "marked"], to: "/usr/", origin: .image))
        #expect(try !stack.compare(["odd"], to: "/usr/", origin: .image))
        #expect(try !stack.compare(["file", "missing"], to: "/usr/"))
        #expect(
            try !stack.compare(["file"], to: "/usr/") {
                $0.unpacking = .init(isArchive: { _ in true }, unpack: { _, _, _, _ in })
            })
    }

    @Test func `the last source is moved if it is disposable`() throws {
        func stack() throws -> Stack {
            try Stack(
                layers: [["old/dir/y", "marked/last/@", "etc/passwd", "etc/group"]],
                source: ["dir/sub/x", "file", "last/z", "link>dir"])
        }
        #expect(try stack().move(["."], to: "/new") == (.done, ["link"]))
        #expect(try stack().move(["."], to: "/old") == (.done, ["dir/", "link"]))
        #expect(try stack().move(["."], to: "/") { $0.owner = "7" } == (.done, ["dir/", "dir/sub/", "last/", "link"]))
        #expect(try stack().move(["*", "file", "dir/sub/x"], to: "/new/").outcome == .done)
        #expect(try stack().move(["*"], to: "/new/").outcome == .done)
        #expect(try stack().move(["."], to: "/marked").outcome == .needsOverlay(isSourceIntact: false))
    }

    @Test func `random layers give the same result both ways`() throws {
        var random = SeededNumbers(seed: 1)
        func tree(_ prefix: String, depth: Int, isLayer: Bool) -> [String] {
            ["a", "b"].flatMap { name -> [String] in
                let path = prefix + name
                switch Int.random(in: 0..<12, using: &random) {
                case 0..<6 where depth > 0:
                    let mark = isLayer ? ["", "", "", "", "!", "!", "@"].randomElement(using: &random) : nil
                    return [path + "/" + (mark ?? "")] + tree(path + "/", depth: depth - 1, isLayer: isLayer)
                case 6, 7: return [path]
                case 8 where isLayer: return [path + "!"]
                case 9: return [path + ">/b"]
                default: return []
                }
            }
        }
        var direct = 0
        for _ in 0..<12 {
            let layers = (0..<3).map { _ in tree("", depth: 3, isLayer: true) }
            var stack = try Stack(layers: layers, source: ["file"] + tree("", depth: 2, isLayer: false))
            for destination in ["/", "/a", "/b/", "/a/b", "/b/a/", "/a/a/b"] {
                for pattern in ["file", ".", "*"] where try stack.compare([pattern], to: destination, origin: .image) {
                    direct += 1
                }
            }
        }
        #expect(direct > 40)
        let changes: [(inout CopyRequest) throws -> Void] = [
            { _ in }, { _ in }, { $0.owner = "7:8" }, { $0.mode = "4750" }, { $0.keepsParents = true },
            { $0.excludes = try IgnorePatterns(flags: ["*/a", "!b/a/b"]) },
        ]
        var moved = 0
        for number in 0..<90 {
            let layers = (0..<2).map { _ in tree("", depth: 2, isLayer: true) } + [["etc/passwd", "etc/group"]]
            let stack = try Stack(layers: layers, source: ["file"] + tree("", depth: 3, isLayer: false))
            let patterns = [["."], ["*"], ["a*", "."], [".", "b*"], ["file", "file"]][number % 5]
            let result = try stack.move(patterns, to: ["/", "/a/", "/new/"][number / 30], changes[number % 6])
            if result.outcome == .done, !result.left.contains("file") { moved += 1 }
        }
        #expect(moved > 20)
        var outlined = 0
        for _ in 0..<15 {
            let layers = (0..<3).map { _ in tree("", depth: 3, isLayer: true) }
            var stack = try Stack(layers: layers, source: ["file"] + tree("", depth: 2, isLayer: false))
            var outline: LowerOutline? = LowerOutline()
            for _ in 0..<20 {
                let names = (0..<Int.random(in: 0...3, using: &random)).map { _ in
                    ["a", "b", "c"][Int.random(in: 0..<3, using: &random)]
                }
                let destination =
                    "/" + names.joined(separator: "/") + (Bool.random(using: &random) && !names.isEmpty ? "/" : "")
                if try stack.stack(Bool.random(using: &random) ? "file" : ".", to: destination, &outline) {
                    outlined += 1
                }
            }
        }
        #expect(outlined > 50)
    }
}

private func copyWithoutOutline(_ request: CopyRequest, into upper: String, over lower: [String]) throws -> DirectCopy {
    var outline: LowerOutline?
    return try FileCopier.copyWithoutOverlay(request, into: RootDirectory(path: upper), over: lower, outline: &outline)
}
