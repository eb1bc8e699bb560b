// A home directory with keys from ssh-keygen, and agents chosen in it.
import Foundation
import Linux
import Synchronization
import SystemPackage

@testable import SSH

final class KeyFixture: Sendable {
    static let searchPath = "/usr/bin:/bin"
    static let isAvailable =
        Command.find("ssh-keygen", in: searchPath) != nil || ProcessInfo.processInfo.environment["CI"] == "true"

    let home = FileManager.default.temporaryDirectory.appending(path: "weft-keys-\(UUID())").path
    let warnings = Mutex<[String]>([])

    init() throws { try FileManager.default.createDirectory(atPath: home + "/.ssh", withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: home) }

    /// The path of a new key, whose comment is its name.
    @discardableResult
    func key(_ name: String, passphrase: String = "", _ options: [String] = ["-t", "ed25519"]) throws -> String {
        let path = home + "/" + name
        let line = ["/usr/bin/ssh-keygen", "-q", "-a", "1", "-C", name, "-N", passphrase, "-f", path] + options
        _ = try ChildProcess(Command(line, environment: [], .sameGroup), output: .null, errors: .null).wait()
        return path
    }

    func agents(
        _ keys: [String] = [], _ variables: [String: String] = [:], prompt: SSHHost.Prompt? = nil, store: String = "id"
    ) -> SSHAgents {
        let environment = ["HOME": home, "PATH": Self.searchPath].merging(variables) { $1 }
        let host = SSHHost(environment: environment, prompt: prompt) { text in
            self.warnings.withLock { $0.append(text) }
        }
        return SSHAgents(
            keys: keys, host: host, projectDirectory: FilePath(home), secretFile: FilePath(home + "/" + store))
    }
}

extension SSHAgent {
    /// What ssh-add says of this agent, through a relay.
    func sshAdd(_ arguments: String...) throws -> (succeeded: Bool, lines: [String]) {
        try withSocket(for: nil) { socket in
            let command = Command(
                ["/usr/bin/ssh-add"] + arguments, environment: ["SSH_AUTH_SOCK=" + socket], .sameGroup)
            var said: [UInt8] = []
            let end = try ChildProcess(command, output: .pipe, errors: nil).watch { said += $1 }
            return (
                end.status == .exited(0), String(decoding: said, as: UTF8.self).split(separator: "\n").map(String.init)
            )
        }
    }

    var comments: [String] {
        get throws {
            let listed = try sshAdd("-L")
            return listed.succeeded ? listed.lines.compactMap { $0.split(separator: " ").last.map(String.init) } : []
        }
    }
}
