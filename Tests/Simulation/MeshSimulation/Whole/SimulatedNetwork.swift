// Processes that reach each other by name, over links that break, fall silent and stall.
import Digests
import NodeState
import RPC
import Synchronization

package final class SimulatedNetwork: Sendable {
    private struct Listener {
        let identity: PeerIdentity
        let accept: AsyncStream<SimulatedLink>.Continuation
    }

    /// A direction between two processes.
    private struct Way: Hashable {
        let from: String
        let to: String
    }

    private struct Built {
        let from: String
        let to: String
        let ends: (left: SimulatedLink, right: SimulatedLink)
    }

    private struct State {
        var random: SeededGenerator
        var listeners: [String: Listener] = [:]
        var disks: [String: SimulatedDisk] = [:]
        /// Hosts that are off: nothing there says that nobody listens.
        var dark: Set<String> = []
        /// In the order of their making.
        var links: [Built] = []
        var stalledUntil: [Way: Duration] = [:]
    }

    /// Each frame takes up to so long.
    private static let delayMax = Duration.milliseconds(20)
    /// From the first packet to the peer's hello.
    private static let connectTimeMax = Duration.seconds(5)

    private let clock: SimulatedClock
    private let state: Mutex<State>

    package init(seed: UInt64, _ clock: SimulatedClock) {
        self.clock = clock
        state = Mutex(State(random: SeededGenerator(seed: seed)))
    }

    // MARK: Links

    /// The links that others make to the process from now on. One that listens again stands in for the one before.
    func listen(_ identity: PeerIdentity) -> AsyncStream<SimulatedLink> {
        // As many as there are processes; each is taken at once.
        let (links, accept) = AsyncStream.makeStream(of: SimulatedLink.self, bufferingPolicy: .unbounded)
        state.withLock { state in
            state.listeners[identity.name] = Listener(identity: identity, accept: accept)
            state.dark.remove(identity.name)
        }
        return links
    }

    /// The near end of a new link. Throws `TransientNodeError`.
    func dial(_ from: PeerIdentity, _ to: String) async throws -> SimulatedLink {
        try await clock.sleep(for: .milliseconds(state.withLock { $0.random.below(20) }))
        let (isDark, stalls) = state.withLock { ($0.dark.contains(to), $0.stalledUntil) }
        let stall = stall(between: from.name, to, stalls)
        if isDark || stall > .zero {
            try await clock.sleep(for: isDark ? Self.connectTimeMax : min(stall, Self.connectTimeMax))
            if isDark || stall > Self.connectTimeMax { throw TransientNodeError("\(to) does not answer") }
        }
        return try state.withLock { state in
            guard let listener = state.listeners[to] else {
                throw TransientNodeError("nobody listens at \(to)", isAbsent: !state.dark.contains(to))
            }
            let ends = SimulatedLink.pair(
                from, listener.identity, clock: clock, seed: state.random.next(), longestDelay: Self.delayMax)
            state.links.append(Built(from: from.name, to: to, ends: ends))
            listener.accept.yield(ends.right)
            return ends.left
        }
    }

    /// How long the two can't speak yet.
    private func stall(between one: String, _ other: String, _ ends: [Way: Duration]) -> Duration {
        let end = max(ends[Way(from: one, to: other)] ?? .zero, ends[Way(from: other, to: one)] ?? .zero)
        return max(end - clock.now.elapsed, .zero)
    }

    // MARK: Bytes

    func attach(_ disk: SimulatedDisk, at name: String) { state.withLock { $0.disks[name] = disk } }

    /// Whether the bytes that come are right; nil: none come.
    func read(_ layer: BlobDigest, at name: String, from reader: String) -> Bool? {
        reachable(name, from: reader)?.read(layer)
    }

    /// The disk of a process that answers.
    func reachable(_ name: String, from other: String) -> SimulatedDisk? {
        state.withLock { state in
            let isStalled = stall(between: other, name, state.stalledUntil) > .zero
            return state.listeners[name] == nil || isStalled ? nil : state.disks[name]
        }
    }

    // MARK: Faults

    /// The process is gone. `isDark`: with its host, so that nobody is told.
    func end(_ name: String, isDark: Bool) {
        let (accept, links) = state.withLock { state in
            if isDark { state.dark.insert(name) }
            let links = state.links.filter { $0.from == name || $0.to == name }
            state.links.removeAll { $0.from == name || $0.to == name }
            return (state.listeners.removeValue(forKey: name)?.accept, links)
        }
        accept?.finish()
        for link in links {
            let (own, other) = link.from == name ? link.ends : (link.ends.right, link.ends.left)
            if isDark {
                own.silence()
                other.silence()
            } else {
                own.cut()
            }
        }
    }

    /// What `from` sends to `to` arrives only after so long, and neither can connect to the other.
    func stall(from: String, to: String, for duration: Duration) {
        let ends = state.withLock { state in
            state.stalledUntil[Way(from: from, to: to)] = clock.now.elapsed + duration
            return state.links.compactMap { link -> SimulatedLink? in
                switch (link.from, link.to) {
                case (from, to): link.ends.left
                case (to, from): link.ends.right
                default: nil
                }
            }
        }
        for end in ends { end.stall(for: duration) }
    }

    /// All links between the two break; new ones can be made.
    func cut(_ one: String, _ other: String) {
        let links = state.withLock { state in
            state.links.filter { [$0.from, $0.to].sorted() == [one, other].sorted() }
        }
        for link in links { link.ends.left.cut() }
    }
}
