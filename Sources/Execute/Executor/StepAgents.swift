// Provides the SSH agent sockets of one step.
import Fetching
import Linux
import SSH
import Sandbox
import Stages
import SystemPackage

/// `StepAgents` creates a socket for each SSH mount, and serves it only while the step runs.
struct StepAgents: Sendable {
    private var sockets: [(relay: AgentRelay, target: String, exchange: SSHExchange)] = []

    /// Sockets are outside the step's root and mounted into it, so no layer holds one.
    init(_ mounts: [RunMount], inputs: any StageInputs, place: StagePlace) throws {
        for case .ssh(let agent, let target, let mode, let uid, let gid) in mounts {
            let exchange = try inputs.sshExchange(agent)
            let directory = try place.makeFolder("ssh")
            // `mode` is for the users of the step, not for those of this host.
            try HostDirectory.setMode(directory, 0o700)
            let relay = try AgentRelay(in: directory.string, owner: FileOwner(uid: uid, gid: gid), mode: mode & 0o777)
            sockets.append((relay, target, exchange))
        }
    }

    /// As in BuildKit, SSH_AUTH_SOCK names the first socket unless the step sets it.
    func add(to request: inout RunRequest) {
        request.mounts += sockets.map { .bind($0.relay.file.descriptor, at: $0.target, readOnly: true) }
        guard let first = sockets.first, !request.environment.contains(where: { $0.hasPrefix("SSH_AUTH_SOCK=") })
        else { return }
        request.environment.append("SSH_AUTH_SOCK=" + first.target)
    }

    /// An agent that can't be reached stops the step: it could otherwise succeed without what it was to fetch.
    func serve<Outcome: Sendable>(during step: @escaping @Sendable () async throws -> Outcome) async throws -> Outcome {
        guard !sockets.isEmpty else { return try await step() }
        return try await withThrowingTaskGroup(of: Outcome?.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await step() }
            for socket in sockets {
                group.addTask {
                    try await socket.relay.serve(socket.exchange)
                    return nil
                }
            }
            guard let outcome = try await group.next() ?? nil else { throw CancellationError() }
            for socket in sockets { try socket.relay.checkAgent() }
            return outcome
        }
    }
}
