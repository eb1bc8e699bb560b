// The client's actor to which a node sends the events of one request.
package import Distributed
package import RPC
package import Reports
package import Scheduling
package import Stages

package distributed actor BuildWatcher {
    package typealias ActorSystem = MeshSystem

    /// The terminal of an order with introspection, and the one node that may use it.
    package typealias Shell = (node: String, terminal: TerminalExchange)

    /// The lookup in the client's `--cache-from`, and the one node that may use it.
    package typealias Imports = (node: String, answer: @Sendable (StepQuery) async throws -> CachedSteps)

    private let hear: @Sendable (BuildEvent) -> Void
    private let began: @Sendable (StageTitle) -> Void
    private let made: @Sendable (StageResult) -> Void
    private let waits: @Sendable (Scheduler.Wait) -> Void
    private let forwarding: SSHForwarding?
    private let shell: Shell?
    private let imports: Imports?

    package init(
        actorSystem: MeshSystem, hear: @escaping @Sendable (BuildEvent) -> Void,
        began: @escaping @Sendable (StageTitle) -> Void, made: @escaping @Sendable (StageResult) -> Void,
        waits: @escaping @Sendable (Scheduler.Wait) -> Void = { _ in },
        forwarding: SSHForwarding? = nil, shell: Shell? = nil, imports: Imports? = nil
    ) {
        self.imports = imports
        self.forwarding = forwarding
        self.shell = shell
        self.hear = hear
        self.began = began
        self.made = made
        self.waits = waits
        self.actorSystem = actorSystem
    }

    /// The watcher that orders name as `ShippedRequest.watcher`: `[a-z0-9-]`, 1 to 64 bytes. Any node that the order went
    /// to can speak to it; so it is one for each order, or its name is one that can't be guessed.
    ///
    /// - Parameter made: hears of each stage of a shard that goes on with another.
    package static func open(
        _ name: String, on system: MeshSystem, forwarding: SSHForwarding? = nil, shell: Shell? = nil,
        imports: Imports? = nil, hear: @escaping @Sendable (BuildEvent) -> Void,
        began: @escaping @Sendable (StageTitle) -> Void = { _ in },
        made: @escaping @Sendable (StageResult) -> Void = { _ in },
        waits: @escaping @Sendable (Scheduler.Wait) -> Void = { _ in }
    ) -> BuildWatcher {
        MeshSystem.$actorName.withValue(name) {
            BuildWatcher(
                actorSystem: system, hear: hear, began: began, made: made, waits: waits, forwarding: forwarding,
                shell: shell, imports: imports)
        }
    }

    /// The worker sends the next events when this has returned.
    package distributed func heard(_ events: StageEvents) {
        // On the wire the beginning of a stage has its place among the lines, so that it comes before the first.
        for event in events.events {
            if case .stageStarted(let title) = event { began(title) } else { hear(event) }
        }
        for result in events.made { made(result) }
        if let wait = events.wait { waits(wait) }
    }

    package distributed func terminal(_ request: TerminalRequest) async throws -> TerminalReply {
        guard let shell, shell.node == IncomingCall.current?.peer.name else {
            throw CallError.refused(peer: id.node, reason: "the caller was not asked for a shell")
        }
        return try await shell.terminal(request)
    }

    package distributed func imported(_ query: StepQuery) async throws -> CachedSteps {
        guard let imports, imports.node == IncomingCall.current?.peer.name else {
            throw CallError.refused(peer: id.node, reason: "the caller was not offered a cache")
        }
        return try await imports.answer(query)
    }

    /// Passes a step's request on to an SSH agent of this client.
    package distributed func ssh(_ request: SSHRequest) async throws -> SSHReply {
        guard let exchange = forwarding?.exchange(request.agent, for: IncomingCall.current?.peer.name) else {
            throw CallError.refused(peer: id.node, reason: "this SSH agent is not forwarded to the caller")
        }
        do { return .message(try await exchange(request.messages)) } catch { return .failed("\(error)") }
    }
}

extension BuildWatcher {
    static let targets = [
        CallTarget(
            "build.heard/1", of: BuildWatcher.self,
            symbol: "$s12MeshProtocol12BuildWatcherC5heardyyAA11StageEventsVYaKFTE",
            callers: [.node], timeout: .seconds(60)),
        CallTarget(
            "build.imported/1", of: BuildWatcher.self,
            symbol: "$s12MeshProtocol12BuildWatcherC8importedyAA11CachedStepsVAA9StepQueryVYaKFTE",
            callers: [.node], timeout: NodeService.layersTime),
        // Longer than the client waits for its agent.
        CallTarget(
            "build.ssh/1", of: BuildWatcher.self,
            symbol: "$s12MeshProtocol12BuildWatcherC3sshyAA8SSHReplyOAA10SSHRequestVYaKFTE",
            callers: [.node], timeout: .seconds(180)),
        CallTarget(
            "build.terminal/1", of: BuildWatcher.self,
            symbol: "$s12MeshProtocol12BuildWatcherC8terminaly6Stages13TerminalReplyVAE0G7RequestOYaKFTE",
            callers: [.node], timeout: .seconds(180)),
    ]
}
