// The version of the host's git, and the oldest one that builds work with.
import SystemPackage

package struct GitVersion: Sendable, Comparable, CustomStringConvertible {
    /// The first with `rev-parse --path-format` and `GIT_CONFIG_COUNT`.
    package static let oldestSupported = GitVersion(major: 2, minor: 31, patch: 0)

    package let major: Int
    package let minor: Int
    package let patch: Int

    package init(major: Int, minor: Int, patch: Int) {
        self.major = major
        self.minor = minor
        self.patch = patch
    }

    /// From what `git version` prints; vendors and release candidates append to it: `git version 2.39.5 (Apple Git-154)`.
    package init?(output: String) {
        let words = output.split(whereSeparator: \.isWhitespace)
        guard words.count >= 3, words.starts(with: ["git", "version"]) else { return nil }
        let numbers = words[2].split(separator: ".").map { Int($0.prefix { $0.isNumber }) }
        guard numbers.count >= 2, let major = numbers[0], let minor = numbers[1] else { return nil }
        self.init(major: major, minor: minor, patch: numbers.count > 2 ? numbers[2] ?? 0 : 0)
    }

    /// Runs `git version`; throws `programMissing` when PATH leads to no git.
    package static func installed(_ git: GitProgram = GitProgram()) throws(GitError) -> GitVersion {
        let output = String(decoding: try git.run(["version"], in: "/"), as: UTF8.self)
        guard let version = GitVersion(output: output) else { throw .unexpectedOutput(command: "version", output) }
        return version
    }

    package var isSupported: Bool { self >= Self.oldestSupported }

    package var description: String { "\(major).\(minor).\(patch)" }

    package static func < (left: GitVersion, right: GitVersion) -> Bool {
        (left.major, left.minor, left.patch) < (right.major, right.minor, right.patch)
    }
}
