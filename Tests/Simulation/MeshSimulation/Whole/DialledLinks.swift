// The links of one process in a simulated network: made when first asked for, made anew when they end.
package import MeshProtocol
package import NodeState
package import RPC
import Synchronization

package final class DialledLinks: NodeLinks {
    private struct State {
        /// Nodes to which there is a link of this process's own making.
        var linked: Set<String> = []
        /// Who is being dialled, and who waits for that.
        var dialling: [String: [CheckedContinuation<Void, Never>]] = [:]
        var listener: (@Sendable (EndedLink) -> Void)?
    }

    private struct Dialled: Sendable {
        let link: SimulatedLink
        /// Ends with nil, or with how the link ended before there was a hello.
        let greeted: AsyncStream<LinkEnd?>.Continuation
    }

    package let system: MeshSystem
    let identity: PeerIdentity
    let network: SimulatedNetwork
    private let accepted: AsyncStream<SimulatedLink>
    private let dialled: AsyncStream<Dialled>
    private let dialler: AsyncStream<Dialled>.Continuation
    private let state = Mutex(State())

    package init(
        _ identity: PeerIdentity, in network: SimulatedNetwork, _ clock: MeshClock
    ) {
        // As the sockets below the real ones: who says nothing for so long is gone.
        var limits = CallLimits()
        limits.aliveInterval = .seconds(2)
        limits.silenceMax = .seconds(6)
        system = MeshSystem(name: identity.name, clock: clock, limits: limits)
        self.identity = identity
        self.network = network
        accepted = network.listen(identity)
        // As many as there are nodes; each is taken at once.
        (dialled, dialler) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    package static func address(_ name: String) -> PeerAddress { PeerAddress(host: name, port: 7) }

    package func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) {
        state.withLock { $0.listener = listener }
    }

    /// Runs all links until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [system, accepted] in
                await withDiscardingTaskGroup { group in
                    for await link in accepted { group.addTask { _ = await system.serve(link) } }
                    group.cancelAll()
                }
            }
            for await dialled in dialled { group.addTask { await self.run(dialled) } }
            group.cancelAll()
        }
    }

    private func run(_ dialled: Dialled) async {
        let name = dialled.link.peer.name
        let end = await system.serve(dialled.link) {
            state.withLock { _ = $0.linked.insert(name) }
            dialled.greeted.yield(nil)
        }
        dialled.greeted.yield(end)
        let listener = state.withLock { state in
            state.linked.remove(name)
            return state.listener
        }
        listener?(EndedLink(name: name, reason: "\(end)"))
    }

    package func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService) {
        let name = address.host
        while !takeTurn(name) { await waitForTurn(name) }
        defer { giveTurn(name) }
        try Task.checkCancellation()
        if !state.withLock({ $0.linked.contains(name) }) { try await dial(name) }
        return (name, try NodeService.at(name, from: system))
    }

    private func dial(_ name: String) async throws {
        let link = try await network.dial(identity, name)
        let (greeted, greeter) = AsyncStream.makeStream(of: LinkEnd?.self, bufferingPolicy: .bufferingOldest(1))
        dialler.yield(Dialled(link: link, greeted: greeter))
        for await end in greeted {
            guard let end else { return }
            throw TransientNodeError("no link to \(name): \(end)")
        }
        throw CancellationError()
    }

    // MARK: Turns

    private func takeTurn(_ name: String) -> Bool {
        state.withLock { state in
            guard state.dialling[name] == nil else { return false }
            state.dialling[name] = []
            return true
        }
    }

    private func waitForTurn(_ name: String) async {
        await withCheckedContinuation { waiter in
            let isFree = state.withLock { state in
                guard state.dialling[name] != nil else { return true }
                state.dialling[name]?.append(waiter)
                return false
            }
            if isFree { waiter.resume() }
        }
    }

    private func giveTurn(_ name: String) {
        for waiter in state.withLock({ $0.dialling.removeValue(forKey: name) }) ?? [] { waiter.resume() }
    }
}
