// Reading git's version, and naming a git that is too old.
import SystemPackage
import TestSupport
import Testing

@testable import Git

@Suite(.tags(.io)) struct `Versions of git` {
    @Test(
        arguments: [
            ("git version 2.34.1\n", "2.34.1"), ("git version 2.39.5 (Apple Git-154)", "2.39.5"),
            ("git version 2.50.0-rc1", "2.50.0"), ("git version 3.0.GIT", "3.0.0"), ("git version", nil),
            ("hub 2.14.2 x", nil),
        ] as [(String, String?)])
    func `are read from what git prints`(output: String, expected: String?) {
        #expect(GitVersion(output: output)?.description == expected)
    }

    @Test func `that are too old are named when the repository is opened`() throws {
        let fixture = try GitFixture(committing: ["a": "1"])
        #expect(try GitVersion.installed(fixture.program).isSupported)
        // Before 2.31, rev-parse prints --path-format as it prints any option that it does not know.
        let script =
            "#!/bin/sh\ncase \"$*\" in *version) echo git version 2.9.5;; *) echo --path-format=absolute;; esac\n"
        try fixture.write("bin/git", script, mode: 0o755)
        #expect(throws: GitError.tooOld(GitVersion(major: 2, minor: 9, patch: 5))) {
            try Repository.discover(from: fixture.path, git: GitProgram(environment: ["PATH=\(fixture.path)/bin"]))
        }
    }
}
