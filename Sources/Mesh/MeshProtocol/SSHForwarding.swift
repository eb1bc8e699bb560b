// Which SSH agents of a client one node may use, and how a step on that node calls them.
import Distributed
import RPC
package import Stages
import Synchronization

/// The client's side, for one order: only the agents that the order mounts, only for its node, only until `close`.
package final class SSHForwarding: Sendable {
    private let node: String
    private let agents: Mutex<[String: SSHExchange]>

    package init(_ agents: [String: SSHExchange], to node: String) {
        self.node = node
        self.agents = Mutex(agents)
    }

    package func close() { agents.withLock { $0 = [:] } }

    func exchange(_ agent: String, for caller: String?) -> SSHExchange? {
        caller == node ? agents.withLock { $0[agent] } : nil
    }
}

/// The node's side: the client's agents, over the connection that the order came on.
package struct ForwardedAgents: Sendable {
    /// Retryable: a client that is still there orders the stage again.
    package struct ClientGone: RetryableFailure, CustomStringConvertible {
        package let description: String

        package init(_ reason: String) { description = "cannot reach the SSH agent of the build's client: \(reason)" }
    }

    private struct AgentFailure: Error, CustomStringConvertible {
        let description: String
    }

    let watcher: BuildWatcher
    /// A stage that can outlive its call runs in another task.
    let call: IncomingCall?

    func callBack<Value>(_ body: (BuildWatcher) async throws -> Value) async throws -> Value {
        try await IncomingCall.$current.withValue(call) {
            try await NodeService.whenNotBusy(watcher.actorSystem.clock) { try await body(watcher) }
        }
    }

    package func exchange(_ request: SSHRequest) async throws -> [UInt8] {
        let reply: SSHReply
        do {
            reply = try await callBack { try await $0.ssh(request) }
        } catch  where !(error is CancellationError) {
            throw ClientGone("\(error)")
        }
        switch reply {
        case .message(let message): return message
        case .failed(let reason): throw AgentFailure(description: reason)
        }
    }
}
