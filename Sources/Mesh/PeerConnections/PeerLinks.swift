// Connections to other nodes: one for calls and one for bytes each, made when first asked for, made anew when they end.
package import HTTPMessages
package import HTTPTypes
package import Logging
package import MeshProtocol
package import NodeState
package import RPC
import Synchronization
package import TLS
import Tasks
package import Transport

package final class PeerLinks: NodeLinks {
    /// A peer that says nothing for so long is gone.
    private static let silenceMax = Duration.seconds(6)
    /// HTTP requests beside the calls on one connection. Cancelling them all stays far below the peer's limit on resets.
    private static let sharedExchangesMax = 64
    /// The first version of the protocol in which a node prefers the link that it dialed.
    private static let idleVersion: UInt32 = 8

    /// By the address that was dialled: one node may be reached at several.
    struct State {
        var calls: [PeerAddress: Linked] = [:]
        var streams: [PeerAddress: (connection: PeerConnection, idle: IdleTimer)] = [:]
        /// Dials that failed since one at that address did not.
        var failures: [PeerAddress: (count: Int, last: TransientNodeError)] = [:]
        var listener: (@Sendable (EndedLink) -> Void)?
    }

    struct Linked: Sendable {
        let link: BodyLink
        let connection: PeerConnection
        let time: PeerTime?
        let madeAt = ContinuousClock.now
        var idle = IdleTimer()

        var name: String { link.peer.name }
    }

    struct Dialled: Sendable {
        let address: PeerAddress
        let link: BodyLink
        let connection: PeerConnection
        let time: PeerTime?
        let isReady: @Sendable (LinkEnd?) -> Void
    }

    package let system: MeshSystem
    let router: PeerRouter
    package let denied: DeniedPeers
    private let logger: Logger
    private let dialled: AsyncStream<Dialled>
    private let dialler: AsyncStream<Dialled>.Continuation
    /// One caller at a time dials an address; who comes second finds what the first made.
    let gate = SingleFlight<PeerAddress>()
    private let streamGate = SingleFlight<PeerAddress>()
    let absenceMax: Duration
    private let measured: @Sendable (_ roundTrip: Duration, _ node: String) -> Void
    let state = Mutex(State())

    /// - Parameters:
    ///   - denied: who is not called, and whose links end as soon as that is known.
    ///   - entries: a client's configured addresses. Any node may answer at one, and relays to the others.
    ///   - absenceMax: for a host that may lose its network for a while: how long it looks for all of its nodes then.
    package init(
        system: MeshSystem, context: CurrentTLSContext, denied: DeniedPeers, limits: LinkLimits = .peers,
        entries: [PeerAddress] = [], absenceMax: Duration = .zero, logger: Logger,
        measured: @escaping @Sendable (_ roundTrip: Duration, _ node: String) -> Void = { _, _ in }
    ) {
        self.measured = measured
        self.system = system
        self.denied = denied
        var limits = limits
        limits.silenceTimeMax = Self.silenceMax
        router = PeerRouter(
            NodeConnector(context: context, denied: denied, limits: limits, logger: logger), entries: entries)
        self.absenceMax = absenceMax
        self.logger = logger
        // As many as there are nodes; each is taken at once.
        (dialled, dialler) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
        denied.hear { [weak self] in self?.closeDenied() }
    }

    /// From now on `listener` hears of links that ended and did not come back, and nobody else does; it returns at once.
    package func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) { state.withLock { $0.listener = listener } }

    /// Runs the links that were dialled; ends when the task is cancelled. Called once: what is dialled later gets no link.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for await link in dialled { group.addTask { await self.run(link) } }
            group.cancelAll()
        }
    }

    private func run(_ dialled: Dialled) async {
        let (name, connection) = (dialled.link.peer.name, dialled.connection)
        // Known before anybody is told of it, and forgotten after its end: nobody finds a link that is no more.
        let end = await system.serve(dialled.link) { _ in
            state.withLock {
                $0.calls[dialled.address] = Linked(link: dialled.link, connection: connection, time: dialled.time)
            }
            dialled.isReady(nil)
            closeIfDenied(connection)
        }
        dialled.isReady(end)
        connection.close()
        let refusal = connection.certificate.flatMap { denied.refusal(of: $0) }
        let reason = refusal ?? "\(end)"
        logger.info("connection closed", metadata: ["peer": "\(name)", "reason": "\(reason)"])
        if refusal == nil, end.isAccident, await comesBack(dialled) { return }
        forget(dialled)
        state.withLock { $0.listener }?(EndedLink(name: name, reason: reason))
    }

    /// Bytes from there end, too. The address is dialled anew when it is next asked for.
    func forget(_ dialled: Dialled) {
        state.withLock { state in
            guard state.calls[dialled.address]?.connection === dialled.connection else { return }
            state.calls[dialled.address] = nil
            state.streams.removeValue(forKey: dialled.address)?.connection.close()
        }
    }

    /// Closes connections that are unused for `time`, until the task is cancelled. For nodes only: a client that closes its
    /// link has ended its builds. The default is longer than gossip takes to return to a neighbor.
    package func closeIdle(after time: Duration = .seconds(20)) async {
        while await Ticks.next(time / IdleTimer.samples) {
            state.withLock { state in for link in removeIdle(from: &state) { system.leave(link, "idle") } }
        }
    }

    private func removeIdle(from state: inout State) -> [BodyLink] {
        state.streams = state.streams.compactMapValues { connection, idle in
            var idle = idle
            let traffic = connection.traffic
            // A connection closes with its last reference.
            return idle.isIdle(requests: traffic.openExchanges == 0 ? traffic.exchanges : nil)
                ? nil : (connection, idle)
        }
        return state.calls.compactMap { address, linked in
            // An older node also calls over links that it did not dial.
            guard state.calls[address]?.idle.isIdle(requests: system.finishedCalls(on: linked.link)) == true,
                system.protocolVersion(of: linked.name) ?? 0 >= Self.idleVersion
            else { return nil }
            return state.calls.removeValue(forKey: address)?.link
        }
    }

    /// Ends what goes on with nodes that are denied by now.
    private func closeDenied() {
        for connection in state.withLock({ $0.calls.values.map(\.connection) + $0.streams.values.map(\.connection) }) {
            closeIfDenied(connection)
        }
    }

    /// Asked once more when others can find the connection: from then on `closeDenied` does.
    private func closeIfDenied(_ connection: PeerConnection) {
        if let certificate = connection.certificate, denied.refusal(of: certificate) != nil { connection.close() }
    }

    // MARK: Calls

    /// The node behind `address`, with a link to it. Throws `TransientNodeError`.
    package func node(at address: PeerAddress) async throws -> (name: String, desk: NodeDesk) {
        let address = try await resolve(address)
        let failed = failedDials(address)
        return try await gate.run(address) {
            state.withLock { $0.calls[address]?.idle.reset() }
            if let name = state.withLock({ $0.calls[address]?.name }) {
                return (name, try NodeDesk.at(name, from: system))
            }
            let name = try await dial(address, since: failed)
            return (name, try NodeDesk.at(name, from: system))
        }
    }

    /// For HTTP requests with small bodies: the connection for calls if there is one, to save a handshake. Throws `TransientNodeError`.
    package func connection(to address: PeerAddress) async throws -> PeerConnection {
        let address = try await resolve(address)
        let open = state.withLock { $0.calls[address]?.connection } ?? router.resolvedConnection(to: address)
        if let open, open.isUsable, open.traffic.openExchanges < Self.sharedExchangesMax,
            open.certificate.flatMap(denied.refusal) == nil
        {
            return open
        }
        return try await stream(to: address)
    }

    /// When the link to the address was made that works; nil when none does.
    package func linkedAt(_ address: PeerAddress) -> ContinuousClock.Instant? {
        state.withLock { $0.calls[address].flatMap { $0.connection.isUsable ? $0.madeAt : nil } }
    }

    func failedDials(_ address: PeerAddress) -> Int { state.withLock { $0.failures[address]?.count ?? 0 } }

    func dial(_ address: PeerAddress, since failed: Int) async throws -> String {
        do {
            let node = try await attempt(address, since: failed) { try await router.connect(to: address, for: .calls) }
            let (connection, peer) = (node.connection, node.peer)
            let outgoing = Body()
            let asked = ContinuousClock.now
            let (head, incoming) = try await connection.exchange(.peer(.post, PeerPath.calls), body: outgoing)
            guard head.status == .ok else {
                let reason = await Self.text(of: incoming, head)
                throw TransientNodeError("\(address) refused: \(reason)", rejection: head.status == .forbidden ? reason : nil)
            }
            measured(asked.duration(to: .now), peer.name)
            let time = PeerTime(head, asked: asked)
            let link = BodyLink(
                peer: peer, incoming: incoming, outgoing: outgoing, executor: connection.executor, isDialed: true)
            if let end = await greet(link, at: address, over: connection, time) {
                connection.close()
                throw TransientNodeError("no connection to \(address): \(end)")
            }
            return peer.name
        } catch let trouble as TransientNodeError {
            throw trouble
        } catch is CancellationError {
            throw CancellationError()
        } catch {
            throw TransientNodeError("no connection to \(address): \(error)")
        }
    }

    /// Nil when both have said hello.
    private func greet(
        _ link: BodyLink, at address: PeerAddress, over connection: PeerConnection, _ time: PeerTime?
    ) async -> LinkEnd? {
        let once = OnceAnswer<LinkEnd?>()
        let yielded = dialler.yield(
            Dialled(address: address, link: link, connection: connection, time: time) { once.give($0) })
        if case .terminated = yielded { return .left("shutting down") }
        return await once.value(ifCancelled: .left("it was cancelled"))
    }

    /// A caller that waited while another's dial failed does not try again: each try to a dead host takes a whole timeout.
    private func attempt<Value>(
        _ address: PeerAddress, since failed: Int, _ connect: () async throws -> Value
    ) async throws -> Value {
        if let known = state.withLock({ $0.failures[address] }), known.count > failed { throw known.last }
        do {
            let value = try await connect()
            state.withLock { $0.failures[address] = nil }
            return value
        } catch {
            try Task.checkCancellation()
            let trouble = TransientNodeError(connecting: address, error)
            // A `TransientNodeError` is about a peer that was reached.
            state.withLock {
                $0.failures[address] = error is TransientNodeError ? nil : (($0.failures[address]?.count ?? 0) + 1, trouble)
            }
            throw trouble
        }
    }

    /// Known after `resolve` of an entry address, two round trips before an RPC can list the members.
    package var announcedMembers: [PeerAddress] { router.announced }

    package func resolve(_ address: PeerAddress) async throws -> PeerAddress {
        if let known = router.resolved(address) { return known }
        let failed = failedDials(address)
        return try await gate.run(address) {
            if let known = router.resolved(address) { return known }
            return try await attempt(address, since: failed) { try await router.resolve(address) }
        }
    }

    // MARK: Bytes

    /// A connection for blobs and files, apart from calls, which they would hold up. Throws `TransientNodeError`.
    package func stream(to address: PeerAddress) async throws -> PeerConnection {
        let address = try await resolve(address)
        let failed = failedDials(address)
        // The caller waits while a lost link is dialed again, but calls do not wait for this handshake.
        try await gate.run(address) {}
        return try await streamGate.run(address) {
            state.withLock { $0.streams[address]?.idle.reset() }
            if let known = state.withLock({ $0.streams[address]?.connection }), known.isUsable { return known }
            let made = try await attempt(address, since: failed) {
                try await router.connect(to: address, for: .bytes).connection
            }
            state.withLock { $0.streams[address] = (made, IdleTimer()) }
            closeIfDenied(made)
            return made
        }
    }

    /// What a peer says about a refusal.
    package static func text(of body: Body, _ head: HTTPResponse) async -> String {
        let bytes = (try? await body.bytes(atMost: 4_096)) ?? []
        let text = String(decoding: bytes, as: UTF8.self).split(separator: "\n").first.map(String.init) ?? ""
        return text.isEmpty ? "status \(head.status.code)" : text
    }
}
