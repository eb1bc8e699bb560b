// Tells the user of the steps that go without the default SSH agent, because they may run on nodes.
import BuildInputs
import DockerfileFrontend
import SSH
import Solver
import Stages

struct WithheldAgent {
    private static let advice =
        "has no SSH agent, because steps on a mesh get only one that was named: pass --allow ssh for the default "
        + "agent, or --ssh-key"

    private let agents: SSHAgents
    /// The places of the RUN instructions that ask for it.
    private let mounts: Set<String>

    init?(_ sources: ImageSources, on backend: BuildBackend) {
        guard backend.defaultAgent == .withheld, let agents = sources.inputs.sshAgents else { return nil }
        self.agents = agents
        mounts = sources.dockerfiles.defaultAgentMounts
    }

    /// Stapel stages get none: each of them could use an agent, and few do.
    var warnings: [String] {
        mounts.isEmpty || agents.standard == nil ? [] : mounts.sorted().map { "\($0): --mount=type=ssh \(Self.advice)" }
    }

    func explain(_ outcome: inout BuildOutcome) {
        guard let failure = outcome.failure else { return }
        let stages = outcome.images.flatMap(\.stages).filter { failure.contains($0.title.place + ":") }
        guard stages.contains(where: lacksAgent), agents.standard != nil else { return }
        outcome.failure = failure + "\nThe step \(Self.advice)"
    }

    private func lacksAgent(_ stage: Stage) -> Bool {
        guard case .stapel(let work) = stage.work else { return mounts.contains(stage.title.place) }
        return work.commands != nil && stage.work.sshAgents.isEmpty
    }
}
