// Gives a process its connections to other nodes.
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

/// `PeerLinks` keeps one connection for calls and one for bytes to each node. It dials them on first use and again after
/// they have ended, and closes them as soon as their node is revoked.
package final class PeerLinks: NodeLinks {
    /// A peer that is silent for this long counts as gone.
    private static let silenceMax = Duration.seconds(6)
    /// At most this many HTTP requests share the connection for calls. Cancelling them all stays far below the peer's
    /// limit on resets.
    private static let sharedExchangesMax = 64

    /// A request is retried at most this many times because its link broke.
    package static let returnsMax = 10
    /// After this time the end of a link is known everywhere, so a caller that asks for its node waits for the recovery.
    package static let noticeTime = Duration.milliseconds(100)

    package let system: MeshSystem
    package let denied: DeniedPeers
    package let incompatible = IncompatibleHosts()
    private let logger: Logger
    private let dialer: LinkDialer
    private let recovery: LinkRecovery
    private let table = LinkTable()
    /// One caller at a time dials an address, and the next one finds the connection of the first.
    private let gate = SingleFlight<PeerAddress>()
    private let streamGate = SingleFlight<PeerAddress>()
    private let listener = Mutex<(@Sendable (EndedLink) -> Void)?>(nil)

    /// - Parameters:
    ///   - denied: the revoked peers. They are not dialled, and their links are closed.
    ///   - entries: a client's configured addresses. Any node may answer at one, and relays to the others.
    ///   - absenceMax: how long a host that has lost all its nodes at once keeps dialling them.
    package init(
        system: MeshSystem, context: CurrentTLSContext, denied: DeniedPeers, limits: LinkLimits = .peers,
        entries: [PeerAddress] = [], absenceMax: Duration = .zero, logger: Logger,
        measured: @escaping @Sendable (_ roundTrip: Duration, _ node: String) -> Void = { _, _ in }
    ) {
        self.system = system
        self.denied = denied
        var limits = limits
        limits.silenceTimeMax = Self.silenceMax
        let connector = NodeConnector(
            context: context, denied: denied, incompatible: incompatible, limits: limits, logger: logger)
        dialer = LinkDialer(PeerRouter(connector, entries: entries), measured: measured)
        recovery = LinkRecovery(table: table, dialer: dialer, gate: gate, system: system, absenceMax: absenceMax)
        self.logger = logger
        denied.hear { [weak self] in self?.closeDenied() }
    }

    /// Replaces the listener for links that ended and were not recovered. It must not block.
    package func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) { self.listener.withLock { $0 = listener } }

    /// Runs the links that were dialled; ends when the task is cancelled. Called once: what is dialled later gets no link.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for await link in dialer.dialled { group.addTask { await self.run(link) } }
            group.cancelAll()
        }
    }

    private func run(_ dialled: LinkDialer.Dialled) async {
        let name = dialled.link.peer.name
        let connection = dialled.connection
        // The link enters the table before its dial returns, and leaves it after its end.
        let end = await system.serve(dialled.link) {
            table.add(dialled)
            dialled.isReady(nil)
            closeIfDenied(connection)
        }
        dialled.isReady(end)
        connection.close()
        let refusal = connection.certificate.flatMap { denied.refusal(of: $0) }
        let reason = refusal ?? "\(end)"
        logger.info("connection closed", metadata: ["peer": "\(name)", "reason": "\(reason)"])
        if refusal == nil, end.isAccident, await recovery.comesBack(dialled) { return }
        table.remove(dialled)
        listener.withLock { $0 }?(EndedLink(name: name, reason: reason))
    }

    /// Closes connections that are unused for `time`, until the task is cancelled. For nodes only: a client that closes its
    /// link has ended its builds. The default is longer than gossip takes to return to a neighbor.
    package func closeIdle(after time: Duration = .seconds(20)) async {
        while await Ticks.next(time / IdleTimer.samples) { table.closeIdle(of: system) }
    }

    /// Closes the connections to revoked nodes.
    private func closeDenied() {
        for connection in table.connections { closeIfDenied(connection) }
    }

    /// This check is repeated once a connection is in the table. From then on `closeDenied` covers it.
    private func closeIfDenied(_ connection: PeerConnection) {
        if let certificate = connection.certificate, denied.refusal(of: certificate) != nil { connection.close() }
    }

    // MARK: Calls

    /// Returns the node at `address`, and dials it if there is no link. Throws `TransientNodeError`.
    package func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService) {
        let address = try await resolve(address)
        let failed = dialer.failedDials(address)
        return try await gate.run(address) {
            if let name = table.useLink(at: address)?.name { return (name, try NodeService.at(name, from: system)) }
            let name = try await dialer.dial(address, since: failed)
            return (name, try NodeService.at(name, from: system))
        }
    }

    /// Returns a connection for HTTP requests with small bodies: the one for calls if possible, to save a handshake.
    /// Throws `TransientNodeError`.
    package func connection(to address: PeerAddress) async throws -> PeerConnection {
        let address = try await resolve(address)
        let open = table.link(at: address)?.connection ?? dialer.router.resolvedConnection(to: address)
        if let open, open.isUsable, open.traffic.openExchanges < Self.sharedExchangesMax,
            open.certificate.flatMap(denied.refusal) == nil
        {
            return open
        }
        return try await stream(to: address)
    }

    /// Returns when the link to the address was dialled, or nil if it has no usable link.
    package func linkedAt(_ address: PeerAddress) -> ContinuousClock.Instant? {
        table.link(at: address).flatMap { $0.connection.isUsable ? $0.madeAt : nil }
    }

    /// Returns the milliseconds by which this host's clock is certainly ahead of each linked node's, or behind if negative.
    ///
    /// - Parameter now: reads this host's clock, in Unix milliseconds.
    package func clockOffsets(now: () -> Int64) -> [String: Int64] {
        // A node may be linked at several addresses.
        let times = Dictionary(table.links.map { ($0.name, $0.time) }) { first, _ in first }
        return times.compactMapValues { $0?.offset(now: now) }
    }

    /// These are known after `resolve` of an entry address, two round trips before an RPC can list the members.
    package var announcedMembers: [PeerAddress] { dialer.router.announced }

    package func resolve(_ address: PeerAddress) async throws -> PeerAddress {
        if let known = dialer.router.resolved(address) { return known }
        let failed = dialer.failedDials(address)
        return try await gate.run(address) {
            if let known = dialer.router.resolved(address) { return known }
            return try await dialer.attempt(address, since: failed) { try await dialer.router.resolve(address) }
        }
    }

    // MARK: Bytes

    /// Returns a connection for blobs and files. It is separate so that they do not delay calls. Throws `TransientNodeError`.
    package func stream(to address: PeerAddress) async throws -> PeerConnection {
        let address = try await resolve(address)
        let failed = dialer.failedDials(address)
        // The caller waits while a lost link is dialed again, but calls do not wait for this handshake.
        try await gate.run(address) {}
        return try await streamGate.run(address) {
            if let known = table.useStream(at: address), known.isUsable { return known }
            let made = try await dialer.attempt(address, since: failed) {
                try await dialer.router.connect(to: address, for: .bytes).connection
            }
            table.add(stream: made, at: address)
            closeIfDenied(made)
            return made
        }
    }

    /// Returns the first line of a peer's refusal, or its status.
    package static func text(of body: Body, _ head: HTTPResponse) async -> String {
        let bytes = (try? await body.bytes(atMost: 4_096)) ?? []
        let text = String(decoding: bytes, as: UTF8.self).split(separator: "\n").first.map(String.init) ?? ""
        return text.isEmpty ? "status \(head.status.code)" : text
    }
}
