// Gives the ssh that git starts the command's SSH agent and host keys.
import Linux
package import SSH
import SystemPackage

extension Repository {
    /// Those of the command that opened it.
    package var sshAgents: SSHAgents? { git.sshAgents }
}

extension GitProgram {
    /// The same git, whose ssh also trusts the files of SSH_KNOWN_HOSTS. It starts from the caller's command each time, so
    /// it can be applied again when the configuration has changed.
    func withKnownHosts(in directory: FilePath) throws(GitError) -> GitProgram {
        guard let knownHosts, !knownHosts.files.isEmpty else { return self }
        let command = knownHosts.sshCommand(environment: remoteVariables, config: try GitConfig(self, in: directory))
        return command.map { setting(["GIT_SSH_COMMAND=" + $0]) } ?? self
    }

    /// Runs `body` with a git whose SSH_AUTH_SOCK is the agent's. An agent for key files starts only if ssh asks for it.
    func withSSHAgent<Value>(
        for url: RemoteURL, _ body: (GitProgram) throws(GitError) -> Value
    ) throws(GitError) -> Value {
        guard mayUseSSHAgents, let agent = sshAgents?.standard, !agent.isInherited(by: owner?.user) else {
            return try body(self)
        }
        do {
            return try agent.withSocket(for: owner.map { FileOwner(uid: $0.user, gid: $0.group) }) {
                try body(setting(["SSH_AUTH_SOCK=" + $0]))
            }
        } catch {
            throw error as? GitError ?? .fetchFailed(url: url.description, message: "\(error)")
        }
    }
}
