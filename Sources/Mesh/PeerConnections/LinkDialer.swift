// Dials other nodes and records the dials that fail.
import HTTPMessages
import HTTPTypes
import MeshProtocol
import NodeState
import RPC
import Synchronization
import Tasks
import Transport

/// `LinkDialer` opens connections and hands each new link to the reader of `dialled`, which must run it. Callers that
/// waited for a dial that did not reach the address get its error and do not dial again.
final class LinkDialer: Sendable {
    struct Dialled: Sendable {
        let address: PeerAddress
        let link: BodyLink
        let connection: PeerConnection
        let time: PeerTime?
        let isReady: @Sendable (LinkEnd?) -> Void
    }

    /// This is the pause between two dials of `dialAgain`.
    private static let pause = Duration.milliseconds(250)

    let router: PeerRouter
    let dialled: AsyncStream<Dialled>
    private let dialler: AsyncStream<Dialled>.Continuation
    private let measured: @Sendable (_ roundTrip: Duration, _ node: String) -> Void
    /// These are the dials that failed since the last one that reached the address.
    private let failures = Mutex<[PeerAddress: (count: Int, last: TransientNodeError)]>([:])

    init(
        _ router: PeerRouter,
        measured: @escaping @Sendable (_ roundTrip: Duration, _ node: String) -> Void
    ) {
        self.router = router
        self.measured = measured
        // The buffer holds at most one link for each node, and each is taken at once.
        (dialled, dialler) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    func failedDials(_ address: PeerAddress) -> Int { failures.withLock { $0[address]?.count ?? 0 } }

    func dial(_ address: PeerAddress, since failed: Int) async throws -> String {
        do {
            let node = try await attempt(address, since: failed) { try await router.connect(to: address, for: .calls) }
            let connection = node.connection
            let peer = node.peer
            let outgoing = Body()
            let asked = ContinuousClock.now
            let (head, incoming) = try await connection.request(
                .peer(.post, PeerPath.calls), body: outgoing, noting: router.connector.incompatible)
            guard head.status == .ok else {
                let reason = await PeerLinks.text(of: incoming, head)
                throw TransientNodeError(
                    "\(address) refused: \(reason)", rejection: head.status == .forbidden ? .rejected(reason) : nil)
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

    /// Dials until there is a link. Returns false if nobody listens at the address, or the node refuses the link.
    func dialAgain(_ address: PeerAddress) async -> Bool {
        while !Task.isCancelled {
            if (try? await dial(address, since: failedDials(address))) != nil { return true }
            guard let failure = failures.withLock({ $0[address] }), !failure.last.isAbsent else { return false }
            try? await Task.sleep(for: Self.pause)
        }
        return false
    }

    /// Returns nil once both sides have said hello.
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
    func attempt<Value>(
        _ address: PeerAddress, since failed: Int, _ connect: () async throws -> Value
    ) async throws -> Value {
        if let known = failures.withLock({ $0[address] }), known.count > failed { throw known.last }
        do {
            let value = try await connect()
            failures.withLock { $0[address] = nil }
            return value
        } catch {
            try Task.checkCancellation()
            let trouble = TransientNodeError(connecting: address, error)
            // A `TransientNodeError` is about a peer that was reached.
            failures.withLock {
                $0[address] = error is TransientNodeError ? nil : (($0[address]?.count ?? 0) + 1, trouble)
            }
            throw trouble
        }
    }
}
