// Removing trees: all of a tree goes and nothing else, whatever others do with it meanwhile.
import CLinux
import Glibc
import Linux
import SystemPackage
import TestSupport
import Testing

@Suite struct `Removals` {
    @Test func `take all of a tree, and nothing that its links lead to`() throws {
        let scratch = try Scratch()
        for name in ["outside/canary", "tree/file", "tree/a/b/file"] { try scratch.write(name) }
        for name in ["link", "tree/link", "tree/a/b/link"] { try scratch.link(name, to: "outside") }
        for name in ["tree", "link"] { try TreeRemoval.remove(scratch[name]) }
        #expect(try scratch.names() == ["outside"])
        #expect(try scratch.names("outside") == ["canary"])
    }

    @Test func `of nothing are no error`() throws {
        let scratch = try Scratch()
        try scratch.write("file")
        for name in ["none", "none/below", "file/below"] { try TreeRemoval.remove(scratch[name]) }
        #expect(try scratch.names() == ["file"])
    }

    @Test func `refuse what is no name`() throws {
        let scratch = try Scratch()
        try scratch.write("tree/a/file")
        for name in ["", "tree/", "tree/.", "tree/a/..", "tree\0"] {
            let error = try #require(throws: RemovalError.self) {
                try TreeRemoval.remove(scratch.bytes(name), in: Kernel.workingDirectory)
            }
            #expect(error.code == .invalidArgument)
        }
        #expect(try scratch.names("tree/a") == ["file"])
    }

    @Test func `can be two of one tree`() async throws {
        let scratch = try Scratch()
        for _ in 0..<20 {
            for number in 0..<30 { try scratch.write("tree/\(number)/a/b/file") }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<2 { group.addTask { try TreeRemoval.remove(scratch["tree"]) } }
                try await group.waitForAll()
            }
            #expect(try scratch.names() == [])
        }
    }

    /// Fewer than the times that a removal begins anew.
    private static let movedCount = 20

    /// What is moved bears a name of the tree where it comes to: who goes up from it by `..` alone takes the canaries.
    @Test(.tags(.slow)) func `stay in the tree when its folders are moved away and links take their names`()
        async throws
    {
        let (scratch, numbers) = (try Scratch(), 0..<Self.movedCount)
        for number in numbers { try scratch.write("outside/\(number)/canary") }
        for _ in 0..<20 {
            for number in numbers {
                for file in 0..<10 { try scratch.write("tree/a/\(number)/moved/inner/\(file)") }
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try TreeRemoval.remove(scratch["tree"]) }
                group.addTask {
                    for number in numbers {
                        let (old, new) = (scratch["tree/a/\(number)/moved"], scratch["outside/\(number)/moved"])
                        guard unsafe rename(old.string, new.string) == 0 else { continue }
                        _ = unsafe symlink(scratch["outside/\(number)"].string, old.string)
                    }
                }
                try await group.waitForAll()
            }
            #expect(try scratch.names() == ["outside"])
            for number in numbers { try TreeRemoval.remove(scratch["outside/\(number)/moved"]) }
        }
        for number in numbers { #expect(try scratch.names("outside/\(number)") == ["canary"]) }
    }

    @Test func `need few descriptors, however deep the tree is`() async {
        await #expect(processExitsWith: .success) {
            let scratch = try Scratch()
            try scratch.nest("deep", levels: 3_000)
            try limitDescriptors(to: 4)
            try TreeRemoval.remove(scratch["deep"])
            try #require(try scratch.names() == [])
        }
    }

    @Test(Privilege.trait) func `take folders that their owner may not read, change or enter`() async {
        await #expect(processExitsWith: .success) {
            let scratch = try Scratch()
            try scratch.asNobody {
                for mode: mode_t in [0, 0o100, 0o200, 0o300, 0o400, 0o500, 0o600] {
                    try scratch.write("tree/\(mode)/inner/file")
                    for name in ["tree/\(mode)/inner", "tree/\(mode)"] {
                        let code = unsafe chmod(scratch[name].string, mode)
                        try #require(code == 0)
                    }
                }
                try TreeRemoval.remove(scratch["tree"])
            }
            try #require(try scratch.names() == [])
        }
    }

    @Test(Privilege.trait) func `say which file stands in the way`() async {
        await #expect(processExitsWith: .success) {
            let scratch = try Scratch()
            try scratch.write("tree/theirs/file")
            let code = unsafe chmod(scratch["tree"].string, 0o777)
            try #require(code == 0)
            try scratch.asNobody {
                let error = try #require(throws: RemovalError.self) { try TreeRemoval.remove(scratch["tree"]) }
                try #require(error.path == scratch.bytes("tree/theirs/file"))
                try #require(error.code == .permissionDenied)
            }
            try #require(try scratch.names("tree/theirs") == ["file"])
        }
    }

    @Test(Privilege.trait) func `stop at what is mounted, and empty nothing there`() async {
        await #expect(processExitsWith: .success) {
            let scratch = try Scratch()
            for name in ["kept/canary", "tree/inner/mount/file"] { try scratch.write(name) }
            // The namespace is this thread's: nothing may suspend until the end.
            try #require(linux_unshare_mounts() == 0)
            let (source, mount) = (try FileDescriptor.open(scratch["kept"], .readOnly), scratch["tree/inner/mount"])
            let mounted = unsafe linux_bind(source.rawValue, mount.string, 0, -1)
            try source.close()
            try #require(mounted == 0)
            for name in ["tree", "tree/inner/mount"] {
                let error = try #require(throws: RemovalError.self) { try TreeRemoval.remove(scratch[name]) }
                try #require(error.path == scratch.bytes("tree/inner/mount"))
                try #require(error.code == .resourceBusy)
            }
            let unmounted = unsafe linux_detach(mount.string)
            try #require(unmounted == 0)
            try #require(try scratch.names("kept") == ["canary"])
        }
    }
}
