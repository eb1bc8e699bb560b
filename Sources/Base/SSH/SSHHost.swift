// What choosing and starting an agent needs of the command: its variables, its terminal and its warnings.
import Glibc
import Linux

// Safety: getpass(3) returns a static buffer, which is copied and cleared at once; callers take turns.

package struct SSHHost: Sendable {
    package typealias Prompt = @Sendable (_ text: String) -> String?

    let environment: [String: String]
    /// Nil without a terminal.
    let prompt: Prompt?
    let warn: @Sendable (String) -> Void

    package init(environment: [String: String], prompt: Prompt?, warn: @escaping @Sendable (String) -> Void) {
        self.environment = environment
        self.prompt = prompt
        self.warn = warn
    }

    /// Asks on the terminal without echo; nil when standard input is none.
    package static var terminalPrompt: Prompt? {
        guard isatty(STDIN_FILENO) == 1 else { return nil }
        return { text in
            guard let buffer = unsafe getpass(text) else { return nil }
            defer { unsafe explicit_bzero(buffer, strlen(buffer)) }
            return unsafe String(cString: buffer)
        }
    }

    /// HOME, then that of the user who called sudo.
    var homes: [String] {
        [environment["HOME"], UserAccount(sudoCallerIn: environment)?.home].compactMap { $0 }.filter { !$0.isEmpty }
    }

    /// `~/` is the first home that has the file.
    func expanding(_ path: String) -> String {
        guard path.hasPrefix("~/") else { return path }
        let paths = homes.map { $0 + path.dropFirst() }
        return paths.first(where: SSHKey.exists) ?? paths.first ?? path
    }

    func program(_ name: String, of package: String) throws(SSHAgentError) -> String {
        guard let path = Command.find(name, in: environment["PATH"] ?? "/usr/bin:/bin") else {
            throw SSHAgentError("SSH keys need the program \(name), which is not in PATH: install \(package)")
        }
        return path
    }
}
