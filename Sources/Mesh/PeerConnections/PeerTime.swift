// Measures how far this host's clock is from that of a linked node.
import HTTPMessages
import HTTPTypes
import Registry

/// `PeerTime` is the time that a node reported when it was dialled, with the interval in which it read its clock.
struct PeerTime: Sendable {
    /// Unix seconds.
    private let date: Int64
    /// The node wrote `date` between these instants. Setting the host's clock does not move them.
    private let asked: ContinuousClock.Instant
    private let answered = ContinuousClock.now

    /// Returns nil if the response has no date.
    init?(_ head: HTTPResponse, asked: ContinuousClock.Instant) {
        guard let date = head.headerFields[.date].flatMap({ HTTPDate.seconds($0) }) else { return nil }
        self.date = date
        self.asked = asked
    }

    /// Rounding and the time that `now` takes only widen the interval, so a correct clock always has the offset 0.
    func offset(now: () -> Int64) -> Int64 {
        let before = ContinuousClock.now
        let wall = now()
        let sent = wall - Int64((asked.duration(to: .now) / .milliseconds(1)).rounded(.up))
        let received = wall + 1 - Int64(answered.duration(to: before) / .milliseconds(1))
        return ClockReading(sent: sent, received: received, date: date).certainOffset
    }
}
