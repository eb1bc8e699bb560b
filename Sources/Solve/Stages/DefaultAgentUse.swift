// Decides which steps get the SSH agent that nobody has named (SSH.md#on-a-mesh).

/// The default agent is that of `SSH_AUTH_SOCK`, or has the default keys. A step's key says whether it has an agent, so
/// that is decided before the step is placed.
package enum DefaultAgentUse: Sendable {
    /// The build has no mesh, or the caller has let nodes use the agent.
    case anyHost
    /// The build begins without nodes. Its steps with the agent stay on the client when nodes arrive.
    case client
    /// Only the steps that must run on the client anyway get it.
    case withheld

    /// Begins the id of an agent that no node may use.
    static let clientPrefix = "client:"

    /// Returns the id for a step's mount, or nil if the step goes without the agent.
    package func id(of agent: String, isOnClient: Bool = false) -> String? {
        if self == .anyHost { return agent }
        return self == .client || isOnClient ? Self.clientPrefix + agent : nil
    }

    /// Returns the agent that the id of a mount stands for on the client. Without this call such an id names no agent.
    package static func agent(onClient id: String) -> String { String(id.trimmingPrefix(clientPrefix)) }
}
