// How far this host's clock is from those of the nodes that it is linked with.
import HTTPMessages
import HTTPTypes
import Registry
import Synchronization

/// What a node's clock showed when it was called.
struct PeerTime: Sendable {
    /// Unix seconds.
    private let date: Int64
    /// It was written in between. This clock goes on when the host's is set.
    private let asked: ContinuousClock.Instant
    private let answered = ContinuousClock.now

    /// Nil for a node that does not say it.
    init?(_ head: HTTPResponse, asked: ContinuousClock.Instant) {
        guard let date = head.headerFields[.date].flatMap({ HTTPDate.seconds($0) }) else { return nil }
        self.date = date
        self.asked = asked
    }

    func offset(now: Int64) -> Int64 {
        func then(_ moment: ContinuousClock.Instant) -> Int64 {
            now - Int64(moment.duration(to: .now) / .milliseconds(1))
        }
        return ClockReading(sent: then(asked), received: then(answered), date: date).certainOffset
    }
}

extension PeerLinks {
    /// Milliseconds by which this host's clock is off each linked node's for certain, by node; positive: it is ahead.
    ///
    /// - Parameter now: unix milliseconds, by this host's clock.
    package func clockOffsets(now: Int64) -> [String: Int64] {
        let linked = state.withLock { Array($0.calls.values) }
        // A node may be linked at several addresses.
        let times = Dictionary(linked.map { ($0.name, $0.time) }) { first, _ in first }
        return times.compactMapValues { $0?.offset(now: now) }
    }
}
