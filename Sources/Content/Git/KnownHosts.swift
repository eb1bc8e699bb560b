// The files that SSH_KNOWN_HOSTS lists, and the ssh command that trusts their host keys (SSH.md#host-keys).
import Linux
import SystemPackage

struct KnownHosts: Sendable {
    /// OpenSSH's defaults for the option that is set here.
    private static let systemFiles = ["/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"]
    /// Values of git's `ssh.variant` whose programs have no `-o`.
    private static let otherVariants: Set = ["simple", "plink", "putty", "tortoiseplink"]

    /// Those that exist; absolute, because git runs in another directory. None is no error: many CI jobs keep the keys
    /// themselves in a variable of this name, and write ~/.ssh/known_hosts from it.
    let files: [String]

    /// Nil when the variable is unset or empty.
    init?(environment: [String]) {
        guard let list = Self.value("SSH_KNOWN_HOSTS", in: environment) else { return nil }
        files = list.split(separator: ":").compactMap { try? Kernel.realPath(FilePath(String($0))).string }
    }

    /// The command that git would choose, with the files added; nil if it is not OpenSSH.
    func sshCommand(environment: [String], config: GitConfig) -> String? {
        let program = Self.value("GIT_SSH", in: environment).map(GitError.shellQuoted) ?? "ssh"
        let command = Self.value("GIT_SSH_COMMAND", in: environment) ?? config["core.sshcommand"] ?? program
        let name = FilePath(String(command.prefix { $0 != " " })).stem ?? ""
        let variant = Self.value("GIT_SSH_VARIANT", in: environment) ?? config["ssh.variant"] ?? name
        guard !Self.otherVariants.contains(variant) else { return nil }
        // Quoted twice: for ssh's own parser, then for the shell. ssh never writes to a global file, and expands no `%`
        // or `${}` in its name, as it would for UserKnownHostsFile.
        let quoted = (files + Self.systemFiles).map { path in
            "\"" + path.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
        }
        return command + " -o " + GitError.shellQuoted("GlobalKnownHostsFile=" + quoted.joined(separator: " "))
    }

    /// What to add to git's error; empty unless ssh refused a host key.
    func hint(for message: String) -> String {
        guard message.contains("Host key verification failed") else { return "" }
        return files.isEmpty
            ? " SSH_KNOWN_HOSTS names no existing file: set it to paths, separated by colons."
            : " Check that SSH_KNOWN_HOSTS (\(files.joined(separator: ":"))) has the host's key, and that the "
                + "repository's owner can read it."
    }

    private static func value(_ name: String, in environment: [String]) -> String? {
        let value = environment.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1) ?? ""
        return value.isEmpty ? nil : String(value)
    }
}
