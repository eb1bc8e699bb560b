// What a folder is said to take of the disk.
import Glibc
import TestSupport
import Testing

@testable import Sandbox

// Safety: paths are passed to system calls for the length of the call only.

@Suite(.tags(.io)) struct `The size of a folder` {
    @Test func `is that of all files below it, each counted once`() throws {
        let world = try World()
        #expect(TreeSize.bytes(below: world.path + "/none") == 0)
        let before = TreeSize.bytes(below: world.path)
        try world.write("a/b/c", String(repeating: "x", count: 1 << 20))
        #expect(unsafe link(world.path + "/a/b/c", world.path + "/a/d") == 0)
        try world.link("a/loop", to: "..")
        let size = TreeSize.bytes(below: world.path) - before
        #expect(size >= 1 << 20 && size < 3 << 19, "\(size)")
    }
}
