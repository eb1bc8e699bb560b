// Steps with users of their own: nobody on this host, and the same layers as without.
import CLinux
import Digests
import Glibc
import Layers
import Linux
import Synchronization
import SystemPackage
import TestSupport
import Testing

@testable import Sandbox

// Safety: paths and small buffers are passed to system calls for the length of the call only.

@Suite(.tags(.io), .enabled(if: Ground.isReady, Ground.need)) struct `A step with users of its own` {
    private static let ways = Ground.ways.filter { Ground.parts(of: $0).hasUsers }

    /// Runs `body` with a process of a running step, as this host sees it.
    private func withProcess(of step: StepWorld, _ body: (String) throws -> Void) async throws {
        let (started, start) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let request = step.request(["/bin/sh", "-c", "echo up; exec sleep 600"])
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { _ = try await step.run(request) { start.yield() } }
            for await _ in started { break }
            let folder = try RootDirectory(path: "/sys/fs/cgroup" + Cgroup(id: request.id).path)
            let processes = String(decoding: try #require(try folder.read("cgroup.procs")), as: UTF8.self)
            try body(String(try #require(processes.split(separator: "\n").last)))
            group.cancelAll()
            await #expect(throws: CancellationError.self) { try await group.next() }
        }
    }

    @Test(arguments: ways) func `is nobody on this host`(_ way: String) async throws {
        let step = try StepWorld(way)
        let first = UserMap.usual.root
        try await withProcess(of: step) { process in
            let proc = try RootDirectory(path: "/proc/" + process)
            let status = String(decoding: try #require(try proc.read("status")), as: UTF8.self)
            let owners = [first, first, first, first].map(String.init).joined(separator: "\t")
            #expect(status.contains("\nUid:\t\(owners)\n") && status.contains("\nGid:\t\(owners)\n"))
            let map = String(decoding: try #require(try proc.read("uid_map")), as: UTF8.self)
            #expect(
                map.split { " \n".contains($0) }.map(String.init) == [
                    "0", "\(first)", "65536", "65536", "2147549184", "2147418111",
                ])
        }
        #expect(try await step.run("id -u; id -g").output == "0\n0\n")
    }

    /// What a process gets that has the rights of the step's root, and a folder of this host's root.
    private func read(_ name: String, behind folder: Handle, as process: String) throws -> String {
        let nsenter = try #require(Runtime.find("nsenter", searchPath: nil))
        let child = try ChildProcess(
            system: [
                nsenter, "--target", process, "--user", "--setuid", "0", "--setgid", "0", "/bin/cat",
                "/proc/self/fd/0/" + name,
            ],
            input: folder)
        var text: [UInt8] = []
        _ = try child.watch(timeout: .seconds(10)) { text += $1 }
        return String(decoding: text, as: UTF8.self)
    }

    @Test(arguments: ways) func `can read nothing of root's through a leaked descriptor`(_ way: String) async throws {
        let step = try StepWorld(way)
        try step.world.write("closed/secret", "hush", mode: 0o600)
        try step.world.write("open/secret", "hush", mode: 0o600)
        try step.world.write("open/page", "news")
        try step.world.folder("closed", mode: 0o700)
        let folders = try ["closed", "open"].map { try Handle.open(path: step.world.path + "/" + $0) }
        try await withProcess(of: step) { (process) throws in
            #expect(try read("secret", behind: folders[0], as: process).contains("Permission denied"))
            #expect(try read("secret", behind: folders[1], as: process).contains("Permission denied"))
            #expect(try read("page", behind: folders[1], as: process) == "news")
        }
    }

    @Test(arguments: ways) func `makes no device, and leaves the host's alone`(_ way: String) async throws {
        let step = try StepWorld(way)
        let result = try await step.run(
            "mknod /tmp/null c 1 3 2>/dev/null || echo refused; echo > /dev/null; echo x > /dev/stdout")
        #expect(result.output == "refused\nx\n")
        #expect(try Kernel.status("/dev/null", at: Kernel.workingDirectory)?.owner == 0)
    }

    @Test(arguments: ways) func `sees files beyond its ids, and can't have them`(_ way: String) async throws {
        let far: UInt32 = 3_000_000_000
        let step = try StepWorld(way) { world in
            try world.write("lower/far", "x")
            #expect(unsafe chown(world.path + "/lower/far", far, far) == 0)
        }
        let result = try await step.run(
            "cat /far; stat -c %u /far; (echo y > /far) 2>/dev/null || echo refused; chown \(far) /tmp 2>/dev/null || echo refused"
        )
        #expect(result.output == "x65534\nrefused\nrefused\n")
        #expect(try step.world.status("lower/far")?.owner == far)
        let error = await #expect(throws: SandboxError.self) { try await step.run("true") { $0.user = "2147483647" } }
        #expect(error?.description.contains("outside the ID range") == true)
    }

    /// Everything that a package manager does to files, and what overlays make of it.
    private static let packages = """
        set -e
        mkdir -p /src/deep
        for id in 0 1 33 100 999 1000 65533 65534 65535 65536 1000000 2000000000; do
            echo $id > /src/$id; chown $id:$id /src/$id
        done
        chmod 4755 /src/1; chmod 2755 /src/33; chown 7:8 /src/deep; chmod 1777 /src/deep
        ln /src/0 /src/hard; ln -s 1 /src/soft; chown -h 5:6 /src/soft; mkfifo /src/pipe
        tar -C /src -cf /all.tar .; mkdir /unpacked; tar -C /unpacked -xf /all.tar; rm /all.tar
        rm /old/gone; rm -r /old/folder; mkdir /old/folder; touch /old/folder/new
        chmod 600 /old/owned; chown 12:13 /old/whole; mv /old/moved /old/there
        cp /bin/busybox /able; setcap cap_net_raw=ep /able
        """

    private func layer(of way: String) async throws -> LayerSummary {
        let step = try StepWorld(way) { world in
            for name in ["gone", "folder/below", "owned", "whole/file", "moved"] {
                try world.write("lower/old/" + name, name)
            }
            #expect(unsafe chown(world.path + "/lower/old/owned", 70_000, 8) == 0)
            let owned = try Handle.open(path: world.path + "/lower/old/owned")
            for (name, value) in [("user.note", Array("kept".utf8)), ("security.capability", Self.capability)] {
                try Kernel.checkShim(unsafe linux_set_attribute(owned.raw, name, value, value.count), "set", name)
            }
            try withPrograms(world)
        }
        let programs = try Handle.open(path: "/usr")
        let result = try await step.run(Self.packages) {
            $0.environment = ["PATH=/bin:/usr/sbin"]
            $0.mounts = [.bind(programs.descriptor, at: "/usr", readOnly: true)]
        }
        #expect(result.outcome.exitCode == 0, "\(result.error)")
        return try LayerWriter(times: .fixed(0)).summarize(FilePath(step.world.path + "/upper"))
    }

    /// cap_net_raw=ep as version 2 of `vfs_cap_data` (linux/capability.h).
    private static let capability: [UInt8] = [1, 0, 0, 2, 0, 0x20, 0, 0] + [UInt8](repeating: 0, count: 12)

    @Test(arguments: ways) func `makes the same layer as the host's root`(_ way: String) async throws {
        let own = try await layer(of: way)
        let host = try await layer(of: Ground.parts(of: way).runtime)
        #expect(own == host)
        #expect(own.byteCount > 1 << 20)
    }
}

@Suite(.tags(.io), .enabled(if: Ground.isReady, Ground.need)) struct `Users of steps` {
    @Test func `are tried without a trace, and refused with a reason`() throws {
        let world = try World()
        try StepUsers.trial(.usual, in: world.path)
        #expect(try world.tree("").isEmpty)
        // A ramfs does not support ID-mapped mounts; an overlay can on new kernels.
        try world.folder("memory")
        let code = unsafe linux_mount("ramfs", world.path + "/memory", 0, nil)
        try #require(code >= 0)
        defer { try? Overlay.unmount(world.path + "/memory") }
        let error = #expect(throws: SandboxError.self) { try StepUsers.trial(.usual, in: world.path + "/memory") }
        #expect(error?.description.contains("does not support ID-mapped mounts") == true)
        #expect(try world.tree("memory").isEmpty)
    }

    @Test func `are ids in both halves of this host's`() throws {
        let map = UserMap(root: 100_000)
        #expect(try map.onHost(FileOwner(uid: 0, gid: 65_535)) == FileOwner(uid: 100_000, gid: 165_535))
        let great = try map.onHost(FileOwner(uid: 65_536, gid: 2_147_483_646))
        #expect(great == FileOwner(uid: 2_147_549_184, gid: 4_294_967_294))
        #expect(throws: SandboxError.self) { try map.onHost(FileOwner(uid: 0, gid: 2_147_483_647)) }
    }

    @Test func `find paths of their folder, by both of its names`() throws {
        let world = try World()
        try world.write("real/file", "x")
        try world.link("name", to: "real")
        let users = try StepUsers(.usual, of: world.path + "/name", at: world.path + "/seen")
        defer { users.end() }
        for folder in ["name", "real", "seen"] {
            #expect(try users.path(of: world.path + "/\(folder)/file") == world.path + "/seen/file")
        }
        #expect(try world.status("seen/file")?.owner == UserMap.usual.root)
        #expect(throws: SandboxError.self) { try users.path(of: world.path + "/names") }
        #expect(throws: SystemError.self) { try world.write("seen/other") }
        try users.acting { try world.write("seen/other") }
        #expect(try world.status("real/other")?.owner == 0)
    }
}
