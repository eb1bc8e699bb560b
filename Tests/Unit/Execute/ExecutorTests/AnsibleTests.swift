// Finding the host's Ansible, and which of the host's files a stage is given for it.
import Fetching
import Foundation
import Linux
import Reports
import Stages
import TestSupport
import Testing

@testable import Executor

@Suite struct `The host's Ansible` {
    private static let core = [
        "lib/python3/dist-packages/ansible/cli/playbook.py", "bin/python3.12", "lib/python3.12/os.py",
    ]
    private static let isExpected =
        (try? AnsibleInstallation.find()) != nil || ProcessInfo.processInfo.environment["CI"] == "true"

    private func host(with files: [String]) throws -> Scratch {
        let scratch = try Scratch()
        for path in files + ["bin/sh"] {
            let file = URL(filePath: scratch.path + "/usr/" + path)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data().write(to: file)
        }
        try FileManager.default.createSymbolicLink(
            atPath: scratch.path + "/usr/bin/python3", withDestinationPath: "python3.12")
        return scratch
    }

    @Test(arguments: 0..<3) func `is missing without any part of ansible-core, which is named`(absent: Int) throws {
        let scratch = try host(with: Self.core.filter { $0 != Self.core[absent] })
        defer { withExtendedLifetime(scratch) {} }
        let problem = #expect(throws: HostProblem.self) { try AnsibleInstallation.find(root: scratch.path) }
        #expect(problem?.cure.contains("apt-get install ansible-core") == true)
    }

    @Test func `names the optional packages that are missing`() throws {
        let optional = ["apt/cache.py", "ansible_collections/community/general/MANIFEST.json"]
        for (count, missing) in [["ansible", "python3-apt"], ["ansible"], []].enumerated() {
            let scratch = try host(with: Self.core + optional.prefix(count).map { "lib/python3/dist-packages/" + $0 })
            defer { withExtendedLifetime(scratch) {} }
            #expect(try AnsibleInstallation.find(root: scratch.path).missingPackages == missing)
        }
    }

    @Test func `has the libraries that the loader lists`() {
        let libraries = SharedLibraries(
            listing: """
                \tlinux-vdso.so.1 (0x00007f5e983c7000)
                \tlibz.so.1 => /lib/x86_64-linux-gnu/libz.so.1 (0x00007f5e982b7000)
                \tlibgone.so.2 => not found
                \t/lib64/ld-linux-x86-64.so.2 (0x00007f5e983c9000)
                \t/usr/lib/_ssl.so (0x00007f5e982d6000)
                """, preloaded: ["/usr/lib/_ssl.so"])
        #expect(libraries.loader == "/lib64/ld-linux-x86-64.so.2")
        #expect(libraries.paths == ["libz.so.1": "/lib/x86_64-linux-gnu/libz.so.1"])
    }

    @Test(arguments: [
        (["task: a", "Ansible: the task failed", "a late warning"], "exit code 2: the task failed"),
        (["task: a"], "exit code 2"),
    ])
    func `explains a failure with the runner's line`(lines: [String], expected: String) async {
        let title = StageTitle(image: "app", name: "install", text: "", place: "")
        let error = await #expect(throws: BuildingError.self) {
            try await AnsibleFailure.explaining({ _ in }) { report in
                for line in lines { report(.stageOutput(title, line: line, isError: false)) }
                throw BuildingError("exit code 2")
            }
        }
        #expect(error?.description == expected)
    }

    @Test(.tags(.io), .enabled(if: isExpected, "needs ansible-core"))
    func `is mounted with only the programs that the tasks use`() async throws {
        let installation = try AnsibleInstallation.find()
        let plain = try await installation.mounts(for: [#"{"shell":"true"}"#])
        for path in ["python/bin/python3", "lib/ld.so", "lib/libc.so.6", "lib/libyaml-0.so.2", "packages/ansible"] {
            #expect(plain[path] != nil, "\(path)")
        }
        #expect(plain.keys.filter { $0.hasPrefix("programs/") || $0.hasPrefix("packages/apt") } == [])
        #expect(Set(plain.values.filter { $0.hasPrefix("/etc") }).isSubset(of: ["/etc/ssl/certs/ca-certificates.crt"]))

        let more = try await installation.mounts(for: [#"{"block":[{"unarchive":{"dest":"/","src":"/a.tar"}}]}"#])
        #expect(more["programs/tar"]?.hasSuffix("/bin/tar") == true)
        #expect(more["programs/useradd"] == nil)
    }
}
