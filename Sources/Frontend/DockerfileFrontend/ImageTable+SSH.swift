// Which SSH agent the mounts of a Dockerfile get.
import BuildInputs
import Dockerfiles
import Projects
import SSH
import Synchronization

extension ImageTable {
    func sshAgent(of source: SSHSource) -> String? {
        withholdsSSHAgents.withLock { $0 } ? nil : inputs.sshAgents?.id(at: source.paths)
    }

    private func hasSSHAgent(_ image: DockerfileImage) -> Bool { image.sshSources.contains { sshAgent(of: $0) != nil } }

    /// Optional SSH mounts of Dockerfiles get no socket from here on, as without an agent. Gives a warning for each.
    package func withholdSSHAgents() -> [String] {
        let mounts = images.indices.filter { images[$0].dockerfile.map(hasSSHAgent) == true }
            .flatMap { (try? dockerfile($0).sshMounts) ?? [] }
        withholdsSSHAgents.withLock { $0 = true }
        return Set(mounts.map { "\($0): --mount=type=ssh gets no agent: the nodes are too old to forward one" })
            .sorted()
    }

    /// Asks for the passphrases that steps may need, before any step prints. Gives a warning for each RUN whose image has
    /// no agent.
    package func prepareSSH() -> [String] {
        guard inputs.requested == nil else { return [] }
        var warnings: Set<String> = []
        for (number, image) in images.enumerated() {
            guard let image = image.dockerfile else { continue }
            guard let mounts = try? dockerfile(number).sshMounts, !mounts.isEmpty else { continue }
            for source in image.sshSources { inputs.sshAgents?.agent(at: source.paths)?.askForPassphrases() }
            guard !hasSSHAgent(image) else { continue }
            let cure = image.docker == nil ? "set SSH_AUTH_SOCK or use --ssh-key" : "pass --ssh default"
            warnings.formUnion(mounts.map { "\($0): there is no SSH agent for --mount=type=ssh: \(cure)" })
        }
        return warnings.sorted()
    }
}
