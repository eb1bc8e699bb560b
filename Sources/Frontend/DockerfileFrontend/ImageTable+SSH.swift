// The SSH agents of a build's images.
import Dockerfiles
import Fetching
import Projects
import SSH
package import Stages
import Synchronization

extension ImageTable {
    /// The id of the command's agent, for `RunMount.ssh`; nil when it has none. No agent is started for it.
    package var sshAgent: String? { sshAgents?.id(at: []) }

    func sshAgent(of image: DockerfileImage) -> String? {
        withholdsSSHAgents.withLock { $0 } ? nil : sshAgents?.id(at: image.ssh.paths)
    }

    /// Optional SSH mounts of Dockerfiles get no socket from here on, as without an agent. Gives a warning for each.
    package func withholdSSHAgents() -> [String] {
        let mounts = images.indices.filter { images[$0].dockerfile.flatMap(sshAgent) != nil }
            .flatMap { (try? dockerfile($0).sshMounts) ?? [] }
        withholdsSSHAgents.withLock { $0 = true }
        return Set(mounts.map { "\($0): --mount=type=ssh gets no agent: the nodes are too old to forward one" })
            .sorted()
    }

    package func sshExchange(_ id: String) throws -> SSHExchange {
        guard let agent = sshAgents?.agent(id: id) else {
            throw BuildingError(
                "RUN --mount=type=ssh is required, and there is no SSH agent with its id: set SSH_AUTH_SOCK or use "
                    + "--ssh-key; an id other than `default` needs `ssh: ID` in werf.yaml")
        }
        return { try await agent.exchange($0) }
    }

    /// Asks for the passphrases that steps may need, before any step prints. Gives a warning for each RUN whose image has
    /// no agent.
    package func prepareSSH() -> [String] {
        var warnings: Set<String> = []
        for (number, image) in images.enumerated() {
            guard let image = image.dockerfile else {
                sshAgents?.standard?.askForPassphrases()
                continue
            }
            guard let mounts = try? dockerfile(number).sshMounts, !mounts.isEmpty else { continue }
            sshAgents?.agent(at: image.ssh.paths)?.askForPassphrases()
            guard sshAgent(of: image) == nil else { continue }
            warnings.formUnion(
                mounts.map { "\($0): there is no SSH agent for --mount=type=ssh: set SSH_AUTH_SOCK or use --ssh-key" })
        }
        return warnings.sorted()
    }
}
