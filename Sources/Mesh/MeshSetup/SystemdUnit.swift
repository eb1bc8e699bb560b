// The systemd unit of a node: the package's with another command line, or one like it where there is none.
// A user other than root gets a unit of the user's own service manager.
import CommandSupport
import Linux
import PKI
import SystemPackage

enum SystemdUnit {
    static let name = "weft-node.service"

    private static let isOfUser = NodeInstallation.isOfUser
    private static let scope = isOfUser ? ["--user"] : []
    /// Command lines for messages.
    static let control = (["systemctl"] + scope).joined(separator: " ")
    static let log = (["journalctl"] + scope + ["-u weft-node"]).joined(separator: " ")

    private static let ownDirectory = isOfUser ? NodeInstallation.user.config + "/systemd/user" : "/etc/systemd/system"
    private static let directories = [
        ownDirectory, "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    ]
    private static let timeout = Duration.seconds(360)

    /// The test of sd_booted(3), or for the socket of the user's manager.
    static var isSystemdRunning: Bool {
        let path = isOfUser ? NodeInstallation.user.runtime.map { $0 + "/systemd/private" } : "/run/systemd/system"
        return path.map { CertificateFiles.exists(FilePath($0)) } ?? false
    }

    /// The directives of cluster-config/weft-node.service, which explains them.
    static func text(_ command: [String]) -> String {
        let network = isOfUser ? "" : "Wants=network-online.target\nAfter=network-online.target\n"
        let ofRoot = "OOMScoreAdjust=-500\nLimitNOFILE=1048576\nStateDirectory=weft\nStateDirectoryMode=0700\n"
        return """
            [Unit]
            Description=weft node: builds container images with its peers
            \(network)
            [Service]
            Type=exec
            \(execLines(command))
            ExecReload=/bin/kill -HUP $MAINPID
            KillSignal=SIGTERM
            KillMode=mixed
            TimeoutStopSec=330
            Restart=on-failure
            RestartSec=2
            Delegate=yes
            TasksMax=infinity
            OOMPolicy=continue
            \(isOfUser ? "" : ofRoot)
            [Install]
            WantedBy=\(isOfUser ? "default" : "multi-user").target

            """
    }

    private static func execLines(_ command: [String]) -> String {
        "ExecStart=\(commandLine(command))\nExecStopPost=-\(commandLine(command)) --reap"
    }

    /// Quoted as systemd.service(5) asks. `$` is expanded in arguments only.
    static func commandLine(_ command: [String]) -> String {
        command.enumerated().map { index, word in
            guard !word.allSatisfy({ $0.isLetter || $0.isNumber || "/.-_".contains($0) }) else { return word }
            let escapes = [("\\", "\\\\"), ("\"", "\\\""), ("\n", "\\n"), ("%", "%%"), ("$", index == 0 ? "$" : "$$")]
            return "\"" + escapes.reduce(word) { $0.replacing($1.0, with: $1.1) } + "\""
        }.joined(separator: " ")
    }

    static func install(_ command: [String]) async throws {
        let isInstalled = !isOfUser && directories.contains { CertificateFiles.exists(FilePath("\($0)/\(name)")) }
        let path = FilePath(isInstalled ? "\(ownDirectory)/\(name).d/weft-mesh.conf" : "\(ownDirectory)/\(name)")
        try Kernel.ensureDirectoryAndParents(path.removingLastComponent(), mode: 0o755)
        let text =
            isInstalled
            ? "[Service]\nExecStart=\nExecStopPost=\n\(execLines(command))\n" : text(command)
        try CertificateFiles.write(text, to: path, isSecret: false, replaces: true)
        for arguments in [["daemon-reload"], ["enable", "--now", name]] {
            guard try await !systemctl(arguments) else { continue }
            throw UsageError("`\(control) \(arguments.joined(separator: " "))` failed: run it to see why")
        }
    }

    static func isActive() async throws -> Bool { try await systemctl(["is-active", name]) }

    static func disable() async { _ = try? await systemctl(["disable", "--now", name]) }

    private static func systemctl(_ arguments: [String]) async throws -> Bool {
        do {
            let command = try Command(user: "systemctl", scope + arguments)
            return try await command.output(bytesMax: 1 << 16, timeout: timeout).status == .exited(0)
        } catch let error as CommandError { throw UsageError("systemctl: \(error). Try --service process") }
    }
}
