// Peers that gave wrong bytes or were too slow: everybody in the process asks them last, until it is forgotten.
package import Logging
import NodeState
import Synchronization

/// A rotten disk is replaced, and a link gets better: nobody is distrusted for ever.
package final class PeerPenalties: Sendable {
    /// How long it lasts after the last fault.
    package static let time = Duration.seconds(600)
    /// Peers that are remembered; certificates bound them already.
    private static let peersMax = 10_000

    package enum Fault: String, CaseIterable, Sendable {
        case wrongBytes = "wrong_bytes"
        case slow = "slow"
    }

    private struct State {
        /// Until when.
        var ends: [String: ContinuousClock.Instant] = [:]
        var counts: [Fault: Int] = [:]
    }

    private let logger: Logger
    private let now: @Sendable () -> ContinuousClock.Instant
    private let state = Mutex(State())

    package init(logger: Logger, now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }) {
        self.logger = logger
        self.now = now
    }

    /// Faults so far; each kind has a number.
    package var counts: [Fault: Int] {
        state.withLock { state in
            Dictionary(uniqueKeysWithValues: Fault.allCases.map { ($0, state.counts[$0] ?? 0) })
        }
    }

    /// Peers that are distrusted now.
    package var peers: Set<String> {
        let now = now()
        return state.withLock { Set($0.ends.filter { $0.value > now }.keys) }
    }

    package func note(_ fault: Fault, of peer: String, _ reason: String) {
        let now = now()
        state.withLock { state in
            state.counts[fault, default: 0] += 1
            if state.ends.count >= Self.peersMax { state.ends = state.ends.filter { $0.value > now } }
            if state.ends[peer] != nil || state.ends.count < Self.peersMax { state.ends[peer] = now + Self.time }
        }
        let words: Logger.Message =
            switch fault {
            case .wrongBytes: "peer sent corrupt data; deprioritized"
            case .slow: "peer is too slow; deprioritized"
            }
        logger.warning(words, metadata: ["peer": "\(peer)", "reason": "\(reason)"])
    }

    /// In the same order, but whoever is distrusted comes last.
    func last(_ holders: [PeerLayers.Holder]) -> [PeerLayers.Holder] {
        let peers = peers
        return holders.filter { !peers.contains($0.name) } + holders.filter { peers.contains($0.name) }
    }
}
