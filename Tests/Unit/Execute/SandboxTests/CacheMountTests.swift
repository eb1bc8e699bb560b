// Cache directories: they persist, stay in their folder, and are locked as asked.
import Digests
import Foundation
import Glibc
import Linux
import Stages
import TestSupport
import Testing

@testable import Sandbox

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `A cache` {
    private func names(_ lease: CacheMounts.Lease) throws -> [String] {
        try Kernel.names(in: lease.directory).map(\.text)
    }

    private func write(_ name: FileName, in lease: CacheMounts.Lease) throws {
        try Kernel.writeFile(name, at: lease.directory, [], mode: 0o644)
    }

    @Test func `persists under its id`() throws {
        let world = try World()
        let caches = try CacheMounts(path: world.folder("caches"))
        try write("kept", in: try caches.take(CacheMounts.Request(id: "go")))
        #expect(try names(caches.take(CacheMounts.Request(id: "go"))) == ["kept"])
        #expect(try names(caches.take(CacheMounts.Request(id: "npm"))) == [])
    }

    @Test(arguments: ["../../etc", "/etc", "..", "", "a/b", "\u{0}x", String(repeating: "x", count: 100_000)])
    func `never leaves its folder by its id`(_ id: String) throws {
        let world = try World()
        let caches = try CacheMounts(path: world.folder("caches"))
        try write("kept", in: try caches.take(CacheMounts.Request(id: id)))
        let tree = try world.tree("caches")
        #expect(tree.count == 3)
        #expect(tree.allSatisfy { $0.prefix(64).allSatisfy(\.isHexDigit) })
    }

    @Test func `belongs to whom its first user said`() throws {
        let world = try World()
        let caches = try CacheMounts(path: world.folder("caches"))
        let owner = FileOwner(uid: 7, gid: 8)
        _ = try caches.take(CacheMounts.Request(id: "x", owner: owner, mode: 0o1770))
        let again = try caches.take(CacheMounts.Request(id: "x", owner: .root, mode: 0o755))
        let status = try Kernel.status(of: again.directory)
        #expect((status.owner, status.group, status.permissions) == (7, 8, 0o1770))
    }

    @Test func `that is shared has many users, and one that is held exclusively has no other`() throws {
        let world = try World()
        let caches = try CacheMounts(path: world.folder("caches"))
        let shared = CacheMounts.Request(id: "x")
        let (first, second) = (try caches.take(shared), try caches.take(shared))
        try write("seen", in: first)
        #expect(try names(second) == ["seen"])
        #expect(try caches.lease(shared.directory.hex, exclusive: true) == nil)
        first.end()
        second.end()
        let own = try #require(try caches.lease(shared.directory.hex, exclusive: true))
        #expect(try caches.lease(shared.directory.hex, exclusive: false) == nil)
        #expect(try names(own) == ["seen"])
        #expect(try caches.lease("absent", exclusive: false) == nil)
    }

    @Test func `is free when its user goes, though a child that is just being started has its lock open`() throws {
        let world = try World()
        let folder = try world.folder("caches")
        let caches = try CacheMounts(path: folder)
        let own = CacheMounts.Request(id: "y", sharing: .locked)
        var one: CacheMounts.Lease? = try caches.take(own)
        try write("seen", in: try #require(one))
        let lock = "\(folder)/\(BlobDigest(of: Array(own.id.utf8)).hex).lock"
        let number = try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").first { number in
            (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/" + number)) == lock
        }
        let inherited = dup(try #require(number.flatMap { CInt($0) }))
        defer { close(inherited) }
        one = nil
        #expect(try names(caches.take(own)) == ["seen"])
    }

    @Test func `begins with its seed, whose later changes it does not see`() throws {
        let world = try World()
        try world.write("seed/file", "first")
        #expect(unsafe chown(world.path + "/seed", 7, 8) == 0)
        #expect(unsafe chmod(world.path + "/seed", 0o750) == 0)
        let caches = try CacheMounts(path: world.folder("caches"))
        var request = CacheMounts.Request(id: "x")
        request.seed = try world.root("seed")
        let lease = try caches.take(request)
        let status = try Kernel.status(of: lease.directory)
        #expect((status.owner, status.group, status.permissions) == (7, 8, 0o750))
        try world.write("seed/later")
        #expect(try names(caches.take(request)) == ["file"])
    }

    @Test func `that a killed process began is removed, unless somebody may be making it`() throws {
        let world = try World()
        let path = try world.folder("caches")
        let held = try CacheMounts(path: path).take(CacheMounts.Request(id: "held"))
        let drafts = ["held", "free"].map { "draft-1-2-\(BlobDigest(of: Array($0.utf8)).hex)" }
        for draft in drafts + [drafts[1] + "-3"] { try world.write("caches/\(draft)/file") }
        try CacheMounts.removeDrafts(in: path)
        #expect(try world.tree("caches").filter { $0.hasPrefix("draft") } == [drafts[0] + "/", drafts[0] + "/file"])
        withExtendedLifetime(held) {}
        try CacheMounts.removeDrafts(in: path + "/none")
    }

    @Test func `resolves its source inside itself, at each use`() throws {
        let world = try World()
        try world.write("outside/sub/canary")
        let caches = try CacheMounts(path: world.folder("caches"))
        let lease = try caches.take(CacheMounts.Request(id: "x"))
        let folder = try #require(try world.tree("caches").first { $0.hasSuffix("/") })
        try world.write("caches/\(folder)sub/inner")
        withExtendedLifetime(lease) {}
        let request = CacheMounts.Request(id: "x", source: "sub")
        func source() throws -> Handle { try CacheMounts.source(of: request, in: world.root("caches/" + folder)) }
        #expect(try Kernel.names(in: source()).map(\.text) == ["inner"])
        try Kernel.removeTree(try FileName(world.path + "/caches/\(folder)sub"))
        for target in ["../../outside/sub", world.path + "/outside/sub", "/proc/self/root/etc"] {
            try world.link("caches/\(folder)sub", to: target)
            #expect(throws: SandboxError.self) { try source() }
            try Kernel.removeTree(try FileName(world.path + "/caches/\(folder)sub"))
        }
    }
}

extension CacheMounts {
    fileprivate func take(_ request: Request) throws -> Lease {
        try #require(try lease(request.directory.hex, exclusive: request.sharing != .shared, creating: request))
    }
}
