// weft itself, docker and podman against a node's registry.
import BlobStore
import Foundation
import Glibc
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io), .serialized) struct `Builds and containers` {
    @Test(.enabled(if: Programs.areExpected("weft", "git", "skopeo"), "weft, git or skopeo is not there"))
    func `publish into it and reuse from it: weft`() async throws {
        try await ServedNode.run { node in
            let project = try await node.makeProject()
            func build(_ storage: String) async throws -> ProgramResult {
                try await node.program(
                    "weft", "build", "--dir", project, "--repo", "\(node.host)/x", "--insecure-registry",
                    "--backend-storage-path", "\(node.folder)/\(storage)")
            }
            let first = try await build("one")
            #expect(first.isGood && first.output.contains("rebuilt"), "\(first.output)")
            let second = try await build("two")
            #expect(second.isGood && second.output.contains("reused"), "\(second.output)")
        }
    }

    @Test(.enabled(if: Programs.areExpected("weft", "git", "skopeo"), "weft, git or skopeo is not there"))
    func `leave local images that a registry serves: weft and skopeo`() async throws {
        try await ServedNode.run { node in
            let project = try await node.makeProject()
            let built = try await node.program(
                "weft", "build", "--dir", project, "--backend-storage-path", node.store.root.string)
            try #require(built.isGood, "\(built.output)")
            let list = try await node.program("skopeo", "list-tags", "--tls-verify=false", "docker://\(node.host)/tiny")
            let tag = try #require(list.output.firstMatch(of: /"([0-9a-f]{56}-\d{13})"/), "\(list.output)").1
            let copy = try await node.program(
                "skopeo", "copy", "--src-tls-verify=false", "docker://\(node.host)/tiny:\(tag)",
                "oci:\(node.folder)/out:v1")
            #expect(copy.isGood, "\(copy.output)")
        }
    }

    @Test(
        .tags(.slow),
        .enabled(
            if: Programs.areExpected("docker", "dockerd", "skopeo") && geteuid() == 0, "docker or root is missing"),
        .enabled(
            if: ProcessInfo.processInfo.environment["WEFT_IN_NAMESPACE"] == "1",
            "dockerd would delete the host's docker0: run this with Tests/Unit/run"))
    func `pull and push with a login: docker`() async throws {
        try await ServedNode.run(ServedNode.withUser) { node in
            let layout = node.folder.appending("layout")
            _ = try SmallImage.writeLayout(to: layout, byteCount: 1 << 20)
            let name = "\(node.host)/team/app:v1"
            let put = try await node.program(
                "skopeo", "copy", "--dest-tls-verify=false", "--dest-creds", "ann:secret", "oci:\(layout):v1",
                "docker://\(name)")
            try #require(put.isGood, "\(put.output)")
            try await withDockerDaemon(node) { docker in
                let pull = try await docker(["pull", name])
                try #require(pull.isGood, "\(pull.output)")
                let copy = "\(node.host)/team/copy:v1"
                #expect(try await docker(["tag", name, copy]).isGood)
                let stranger = try await docker(["push", copy])
                #expect(!stranger.isGood && stranger.output.contains("unauthorized"), "\(stranger.output)")
                #expect(try await !docker(["login", "-u", "ann", "-p", "wrong", node.host]).isGood)
                let login = try await docker(["login", "-u", "ann", "-p", "secret", node.host])
                #expect(login.isGood, "\(login.output)")
                let push = try await docker(["push", copy])
                #expect(push.isGood, "\(push.output)")
                #expect(try await docker(["rmi", copy, name]).isGood)
                let again = try await docker(["pull", copy])
                #expect(again.isGood, "\(again.output)")
            }
        }
    }

    @Test(
        .enabled(
            if: Programs.areExpected("podman", "skopeo") && geteuid() == 0, "podman, skopeo or root is missing"))
    func `pull and push with a login: podman`() async throws {
        try await ServedNode.run(ServedNode.withUser) { node in
            let layout = node.folder.appending("layout")
            _ = try SmallImage.writeLayout(to: layout, byteCount: 1 << 20)
            let (name, copy) = ("\(node.host)/team/app:v1", "\(node.host)/team/copy:v1")
            let put = try await node.program(
                "skopeo", "copy", "--dest-tls-verify=false", "--dest-creds", "ann:secret", "oci:\(layout):v1",
                "docker://\(name)")
            try #require(put.isGood, "\(put.output)")
            // podman refuses a runroot of more than 50 characters, which one below TMPDIR can have.
            let runRoot = "/dev/shm/weft-podman-\(UInt64.random(in: .min ... .max))"
            defer { try? FileManager.default.removeItem(atPath: runRoot) }
            func podman(_ command: String, _ arguments: [String]) async throws -> ProgramResult {
                let places =
                    ["root", "tmpdir"].map { "--\($0)=\(node.folder)/podman/\($0)" } + ["--runroot=\(runRoot)"]
                return try await node.program("podman", places + [command, "--tls-verify=false"] + arguments)
            }
            let pull = try await podman("pull", [name])
            try #require(pull.isGood, "\(pull.output)")
            let stranger = try await podman("push", [name, copy])
            #expect(!stranger.isGood && stranger.output.contains("unauthorized"), "\(stranger.output)")
            let account = ["--authfile=\(node.folder)/account", "--username=ann"]
            #expect(try await !podman("login", account + ["--password=wrong", node.host]).isGood)
            let login = try await podman("login", account + ["--password=secret", node.host])
            #expect(login.isGood, "\(login.output)")
            let push = try await podman("push", [account[0], name, copy])
            #expect(push.isGood, "\(push.output)")
            let again = try await podman("pull", [copy])
            #expect(again.isGood, "\(again.output)")
        }
    }

    /// A daemon of its own, without network, that ends with `body`.
    private func withDockerDaemon(
        _ node: ServedNode, _ body: ((_ arguments: [String]) async throws -> ProgramResult) async throws -> Void
    ) async throws {
        let place = node.folder.appending("docker").string
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        let daemon = try Programs.process(
            "dockerd",
            [
                "--iptables=false", "--ip6tables=false", "--bridge=none", "--data-root", place + "/data", "--exec-root",
                place + "/exec", "--pidfile", place + "/pid", "-H", "unix://\(place)/socket", "--insecure-registry",
                "127.0.0.0/8", "--storage-driver", "vfs",
            ], environment: [:], log: place + "/log")
        // Before any client starts. Foundation learns of a child's end by a socket that a program started at the same
        // moment may inherit: the daemon would keep the test waiting for a client that has exited.
        let end = try daemon.start()
        func docker(_ arguments: [String]) async throws -> ProgramResult {
            let log = place + "/log-client"
            let environment = ["DOCKER_HOST": "unix://\(place)/socket", "DOCKER_CONFIG": place + "/config"]
            let process = try Programs.process("docker", arguments, environment: environment, log: log)
            try await process.runToItsEnd()
            return ProgramResult(
                code: process.terminationStatus,
                output: String(decoding: try Data(contentsOf: URL(filePath: log)), as: UTF8.self))
        }
        do {
            try await waitUntil("dockerd answers", interval: .milliseconds(200)) { try await docker(["info"]).isGood }
            try await body(docker)
        } catch {
            daemon.terminate()
            for await _ in end {}
            throw error
        }
        daemon.terminate()
        for await _ in end {}
    }
}
