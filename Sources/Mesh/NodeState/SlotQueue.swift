// Who may run on a node next: a value, fair between builds.
import MeshProtocol

/// At most `slots` run at once, with no more memory together than there is; one alone always may. Of those that wait, one of
/// the build with the fewest running goes next; within a build, and between equals, the one that came first. Nobody overtakes
/// it while its memory is not free: many small ones would keep it waiting for ever.
package struct SlotQueue: Sendable {
    package typealias Ticket = UInt64

    private struct Waiter: Sendable {
        let ticket: Ticket
        let build: String
        /// Bytes.
        let memory: Int64
    }

    private let slots: Int
    private let memory: Int64
    private var running: [Ticket: Waiter] = [:]
    private var waiters: [Waiter] = []
    private var last: Ticket = 0

    /// Orders that may wait; more are refused.
    package static let waitersMax = NodeCard.waitersMax

    /// - Parameter memory: bytes.
    package init(slots: Int, memory: Int64 = .max) { (self.slots, self.memory) = (slots, memory) }

    package var runningCount: Int { running.count }
    package var waitingCount: Int { waiters.count }

    /// Nil when too many wait already.
    package mutating func enter(_ build: String, memory: Int64 = 0) -> Ticket? {
        guard waiters.count < Self.waitersMax else { return nil }
        last += 1
        waiters.append(Waiter(ticket: last, build: build, memory: memory))
        return last
    }

    /// Whether it runs, or waits, or was heard of at all; it is over now.
    package mutating func leave(_ ticket: Ticket) {
        running[ticket] = nil
        waiters.removeAll { $0.ticket == ticket }
    }

    /// Those that run from now on.
    package mutating func grant() -> [Ticket] {
        var granted: [Ticket] = []
        var counts = running.values.reduce(into: [String: Int]()) { $0[$1.build, default: 0] += 1 }
        var free = running.values.reduce(memory) { $0 - $1.memory }
        while running.count < slots {
            guard
                let next = waiters.indices.min(by: {
                    (counts[waiters[$0].build] ?? 0, waiters[$0].ticket)
                        < (counts[waiters[$1].build] ?? 0, waiters[$1].ticket)
                })
            else { break }
            guard running.isEmpty || waiters[next].memory <= free else { break }
            let waiter = waiters.remove(at: next)
            free -= waiter.memory
            running[waiter.ticket] = waiter
            counts[waiter.build, default: 0] += 1
            granted.append(waiter.ticket)
        }
        return granted
    }
}
