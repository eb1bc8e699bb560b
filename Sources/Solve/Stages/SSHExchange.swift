// How a step reaches the SSH agent that its mount names.

/// Gives the agent's reply to a request: one message of the ssh-agent protocol, after its connection's session bindings.
package typealias SSHExchange = @Sendable (_ request: [[UInt8]]) async throws -> [UInt8]

extension RunMount {
    /// The agent of a required mount for which the client has none. Such a step fails when it is to run, so that an image
    /// that is in the repo needs no agent.
    package static let missingSSHAgent = "none"
}

extension StageWork {
    /// The ids of the agents that it mounts.
    package var sshAgents: [String] {
        mounts.compactMap { if case .ssh(let agent, _, _, _, _) = $0 { agent } else { nil } }
    }
}
