// Who may run on a node next: a value, fair between builds.
import MeshProtocol
import Scheduling

/// At most `slots` run at once, with no more memory together than there is; one alone always may. Of those that wait, one of
/// the build with the fewest running in the mesh goes next; within a build, and between equals, the one that came first. Nobody overtakes
/// it while its memory is not free: many small ones would keep it waiting for ever.
///
/// A build's next step arrives a moment after its last one ended, when a large build already waits. So a freed slot is held
/// for its build for `Scheduler.slotHold`, against builds that have more slots and against no others.
package struct SlotQueue: Sendable {
    package typealias Ticket = UInt64

    private struct Waiter: Sendable {
        let ticket: Ticket
        let build: String
        /// Bytes.
        var memory: Int64
    }

    private struct Hold: Sendable {
        let build: String
        let memory: Int64
        /// The tick at which it ends.
        let end: Int
    }

    private let slots: Int
    private let memory: Int64
    private var running: [Ticket: Waiter] = [:]
    private var waiters: [Waiter] = []
    private var last: Ticket = 0
    /// Oldest first; no more than there are free slots.
    private var holds: [Hold] = []
    private var ticks = 0
    private var runningElsewhere: [String: Int] = [:]

    package static let holdTicks = 4
    package static let tickInterval = Duration.nanoseconds(Scheduler.slotHold) / holdTicks

    /// Orders that may wait; more are refused.
    package static let waitersMax = NodeCard.waitersMax

    /// - Parameter memory: bytes.
    package init(slots: Int, memory: Int64 = .max) { (self.slots, self.memory) = (slots, memory) }

    package var runningCount: Int { running.count }
    package var waitingCount: Int { waiters.count }

    package func runningCount(of build: String) -> Int { running.values.count { $0.build == build } }

    /// Nil when too many wait already.
    package mutating func enter(_ build: String, memory: Int64 = 0) -> Ticket? {
        guard waiters.count < Self.waitersMax else { return nil }
        last += 1
        waiters.append(Waiter(ticket: last, build: build, memory: memory))
        return last
    }

    /// Whether it runs, or waits, or was heard of at all; it is over now.
    package mutating func leave(_ ticket: Ticket) {
        if let ended = running.removeValue(forKey: ticket), ticks > 0 {
            holds.append(Hold(build: ended.build, memory: ended.memory, end: ticks + Self.holdTicks))
        }
        waiters.removeAll { $0.ticket == ticket }
    }

    /// Once every `tickInterval`. A queue that gets no ticks holds no slots.
    ///
    /// - Parameter runningElsewhere: by build, its slots on other nodes.
    package mutating func tick(runningElsewhere: [String: Int] = [:]) {
        ticks += 1
        holds.removeAll { [ticks] in $0.end <= ticks }
        self.runningElsewhere = runningElsewhere
    }

    /// Those that run from now on.
    package mutating func grant() -> [Ticket] {
        var granted: [Ticket] = []
        var counts = running.values.reduce(into: runningElsewhere) { $0[$1.build, default: 0] += 1 }
        func rank(_ waiter: Waiter) -> (Int, Ticket) { (counts[waiter.build] ?? 0, waiter.ticket) }
        while running.count < slots, let next = waiters.indices.min(by: { rank(waiters[$0]) < rank(waiters[$1]) }) {
            var waiter = waiters[next]
            let kept = holds(against: waiter.build, counts)
            let taken = running.values.map(\.memory) + kept.map { holds[$0].memory }
            let free = taken.reduce(memory, -)
            guard taken.count < slots, taken.isEmpty || waiter.memory <= free else { break }
            if let own = holds.lastIndex(where: { $0.build == waiter.build }) {
                // A COPY between two RUN steps keeps their memory for the build.
                if waiter.memory == 0 { waiter.memory = min(holds[own].memory, free) }
                holds.remove(at: own)
            } else if running.count + holds.count >= slots,
                let lost = holds.indices.first(where: { !kept.contains($0) })
            {
                holds.remove(at: lost)
            }
            waiters.remove(at: next)
            running[waiter.ticket] = waiter
            counts[waiter.build, default: 0] += 1
            granted.append(waiter.ticket)
        }
        return granted
    }

    /// Indices of the holds whose builds would go before `build` if their next steps were waiting.
    private func holds(against build: String, _ counts: [String: Int]) -> [Int] {
        let limit = counts[build] ?? 0
        var counts = counts
        return holds.indices.filter { index in
            counts[holds[index].build, default: 0] += 1
            return counts[holds[index].build, default: 0] <= limit
        }
    }
}
