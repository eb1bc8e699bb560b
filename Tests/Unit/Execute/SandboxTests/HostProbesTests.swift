// What the probes say of this host, and of directories that cannot hold a store.
import CLinux
import Glibc
import Linux
import TestSupport
import Testing

@testable import Sandbox

// Safety: paths are passed to mount calls for the length of the call only.

@Suite(.tags(.io), .enabled(if: Ground.isReady, Ground.need)) struct `Host probes` {
    @Test func `pass on this host and leave nothing`() throws {
        let world = try World()
        #expect(HostProbes.openat2() == nil)
        #expect(HostProbes.mountSetattr() == nil)
        for path in ["", "/not/yet"] { #expect(HostProbes.overlayUpper(in: world.path + path) == nil) }
        #expect(try world.tree("").isEmpty)
    }

    @Test func `name a directory that is read-only or a file`() throws {
        let world = try World()
        let target = try world.folder("read-only")
        try #require(unsafe linux_mount("tmpfs", target, UInt(MS_RDONLY), nil) == 0)
        defer { try? Overlay.unmount(target) }
        try world.write("file")
        for (path, reason) in [(target, "Read-only file system"), (world.path + "/file", "Not a directory")] {
            let cause = HostProbes.overlayUpper(in: path + "/store")?.cause
            #expect(cause == "the store \(path)/store is not writable (\(reason))")
        }
    }

    @Test func `do not blame the file system for being full`() throws {
        let world = try World()
        let target = try world.folder("full")
        try #require(unsafe linux_mount("tmpfs", target, 0, "nr_inodes=2") == 0)
        defer { try? Overlay.unmount(target) }
        #expect(HostProbes.overlayUpper(in: target) == nil)
    }

    @Test func `find the nearest parent that exists`() throws {
        let world = try World()
        #expect(HostProbes.nearestExisting(world.path + "/a/b") == world.path)
        #expect(HostProbes.nearestExisting("/no-such-directory/b") == "/")
        #expect(HostProbes.nearestExisting("no-such-directory/b") == ".")
    }
}
