// Which SSH agent the mounts of a Dockerfile get.
import BuildInputs
import Dockerfiles
import Projects
import SSH

extension ImageTable {
    func sshAgent(of source: SSHSource) -> String? { inputs.sshAgents?.id(at: source.paths) }

    private func hasSSHAgent(_ image: DockerfileImage) -> Bool { image.sshSources.contains { sshAgent(of: $0) != nil } }

    /// The places of the RUN instructions that mount the default agent, in images whose `ssh` does not name it.
    package var defaultAgentMounts: Set<String> {
        let numbers = images.indices.filter { images[$0].dockerfile?.sshSources == [.standard] }
        return Set(numbers.flatMap { (try? dockerfile($0).sshMounts) ?? [] }.map(\.description))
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
