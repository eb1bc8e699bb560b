// Whole builds of a Dockerfile that is in no git repository.
import Foundation
import Glibc
import TestSupport
import Testing

// Safety: paths are passed to system calls for the length of the call only.

@Suite(.tags(.io), .serialized, .enabled(if: geteuid() == 0, "needs root")) struct `A plain directory` {
    @Test(arguments: [false, true]) func `is built, reused, and rebuilt after an edit`(isStaged: Bool) async throws {
        let project = try PlainDirectory([
            "Dockerfile": "FROM scratch\nCOPY src /app\n", "src/a": "one", "src/bin/run": "run", "README": "1",
        ])
        project.isStaged = isStaged
        let edited = project.path + "/src/a"
        let times = Array(repeating: timespec(tv_sec: 1_000, tv_nsec: 0), count: 2)
        try #require(unsafe utimensat(AT_FDCWD, edited, times, 0) == 0)
        try #require(unsafe chmod(project.path + "/src/bin/run", 0o755) == 0)
        try #require(unsafe symlink("/etc/passwd", project.path + "/src/link") == 0)
        let first = try await project.build()
        #expect(first.isRebuilt)
        #expect(first.files == ["app/a": "one", "app/bin/run": "run*", "app/link": "-> /etc/passwd"])

        try project.write("README", "2")
        #expect(try await !project.build().isRebuilt)

        try project.write("src/a", "two")
        try #require(unsafe utimensat(AT_FDCWD, edited, times, 0) == 0)
        #expect(try await project.build().files["app/a"] == "two")

        try #require(unsafe rename(edited, project.path + "/src/b") == 0)
        #expect(try await project.build().files.keys.sorted() == ["app/b", "app/bin/run", "app/link"])
    }

    @Test func `leaves out what .dockerignore names, a fifo too`() async throws {
        let project = try PlainDirectory([
            "Dockerfile": "FROM scratch\nCOPY . /\n", ".dockerignore": "Dockerfile\n.*\ntmp\n!tmp/keep\n", "a": "a",
            "tmp/drop": "d", "tmp/keep": "k",
        ])
        try #require(unsafe mkfifo(project.path + "/tmp/pipe", 0o600) == 0)
        #expect(try await project.build().files == ["a": "a", "tmp/keep": "k"])
    }

    @Test func `reads nothing outside itself through a link`() async throws {
        let project = try PlainDirectory(["Dockerfile": "FROM scratch\nCOPY out/secret /\n", "../outside/secret": "s"])
        try #require(unsafe symlink("../outside", project.path + "/out") == 0)
        let error = await #expect(throws: (any Error).self) { try await project.build() }
        #expect(error.map { "\($0)" }?.contains("Dockerfile:2") == true, "\(String(describing: error))")
    }

    @Test func `says where it looked for the Dockerfile`() async throws {
        let project = try PlainDirectory(["a": "a"])
        let error = await #expect(throws: (any Error).self) { try await project.build() }
        #expect(
            error.map { "\($0)" }?.contains("the Dockerfile Dockerfile was not found in \(project.path)") == true,
            "\(String(describing: error))")
    }
}
