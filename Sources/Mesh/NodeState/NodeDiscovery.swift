// Finds the nodes of a mesh from a client's join addresses, and polls them in turn.
import MeshProtocol
import RPC
import Synchronization

/// `NodeDiscovery` decides which addresses are polled next. It bounds the polls in flight, and never polls one address
/// twice at once.
final class NodeDiscovery: Sendable {
    /// `Answer` is what one poll learned about a node.
    struct Answer {
        let name: String
        let address: PeerAddress
        let desk: NodeService
        let card: NodeInfo
        /// The live members, if the node was asked for them.
        let others: [PeerAddress]
    }

    private struct State {
        /// By address, why the last poll failed.
        var failures: [PeerAddress: any Error] = [:]
        /// The latest list of members that a node gave.
        var members: Set<PeerAddress> = []
        /// Polls in flight. They are not repeated, and do not delay others.
        var polling: Set<PeerAddress> = []
        /// The address after which the next round begins.
        var cursor = ""
    }

    /// A build begins without nodes that are silent for so long after another one answered; they join later.
    private static let stragglerTimeout = Duration.seconds(1)
    /// Nodes that are asked at the same time: each costs a handshake.
    private static let asksMax = 32

    private let links: any NodeLinks
    private let join: [PeerAddress]
    private let sleep: @Sendable (Duration) async throws -> Void
    private let state = Mutex(State())

    init(_ links: any NodeLinks, join: [PeerAddress], sleep: @escaping @Sendable (Duration) async throws -> Void) {
        self.links = links
        self.join = join
        self.sleep = sleep
    }

    var joinFailures: [(PeerAddress, any Error)] {
        state.withLock { state in join.compactMap { address in state.failures[address].map { (address, $0) } } }
    }

    /// The next addresses, round robin. One present node is asked for the members, or every address if none is present.
    func beginPolls(present: [PeerAddress]) -> [(PeerAddress, listsMembers: Bool)] {
        state.withLock { state in
            let free = state.members.union(present.isEmpty ? join : []).subtracting(state.polling)
                .sorted { "\($0)" < "\($1)" }
            let start = free.firstIndex { "\($0)" > state.cursor } ?? 0
            let next = (free[start...] + free[..<start]).prefix(max(Self.asksMax - state.polling.count, 0))
            if let last = next.last { state.cursor = "\(last)" }
            state.polling.formUnion(next)
            let lister = next.first(where: present.contains)
            return next.map { ($0, listsMembers: lister == nil || $0 == lister) }
        }
    }

    func endPoll(of address: PeerAddress) { state.withLock { _ = $0.polling.remove(address) } }

    /// `News` is an event of the first round of polls.
    private enum News {
        case answer(Answer?)
        /// The timeout that began at this number of answers has passed.
        case silence(since: Int)
    }

    /// Whether every listed member has answered. Other addresses of the config are then not waited for.
    private static func isWhole(_ answers: [Answer]) -> Bool {
        let found = Set(answers.compactMap { PeerAddress($0.card.peerAddress) })
        let told = Set(answers.flatMap(\.others))
        return !told.isEmpty && told.isSubset(of: found)
    }

    /// Asks the config's addresses in parallel, then the members that they list. Once a node with slots has answered, silent
    /// ones get only `stragglerTimeout`.
    func firstAnswers(_ ask: @escaping @Sendable (PeerAddress, _ listsMembers: Bool) async -> Answer?) async -> [Answer]
    {
        await withTaskGroup(of: News.self) { group in
            var answers = [Answer]()
            var waiting = join
            var met = Set(join)
            var open = 0
            func askNext() {
                while open < Self.asksMax, !waiting.isEmpty {
                    let address = waiting.removeFirst()
                    open += 1
                    group.addTask { .answer(await ask(address, self.join.contains(address))) }
                }
            }
            askNext()
            while open > 0, !Self.isWhole(answers), let news = await group.next() {
                switch news {
                case .silence(let count):
                    if count == answers.count, answers.contains(where: { $0.card.slots > 0 }) { open = 0 }
                case .answer(let answer):
                    open -= 1
                    if let answer {
                        answers.append(answer)
                        waiting += answer.others.filter { met.insert($0).inserted }
                        let count = answers.count
                        group.addTask { [sleep] in
                            try? await sleep(Self.stragglerTimeout)
                            return .silence(since: count)
                        }
                    }
                    askNext()
                }
            }
            group.cancelAll()
            return answers
        }
    }

    func ask(_ address: PeerAddress, listsMembers: Bool) async throws -> Answer {
        do {
            let own = try await links.resolve(address)
            let (name, desk) = try await links.node(at: own)
            async let rows = listsMembers ? try await desk.members().rows : []
            let card = try await desk.card()
            let others = try await rows.filter { $0.state == .alive || $0.state == .suspect }
                .compactMap { PeerAddress($0.peerAddress) }
            state.withLock { state in
                state.failures[address] = nil
                if !others.isEmpty { state.members = Set(others) }
            }
            return Answer(name: name, address: own, desk: desk, card: card, others: others)
        } catch {
            if !Task.isCancelled { state.withLock { $0.failures[address] = error } }
            throw error
        }
    }
}
