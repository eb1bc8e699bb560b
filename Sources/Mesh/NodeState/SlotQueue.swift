// Decides which step runs next on a node.
import Digests
import MeshProtocol
import Scheduling

/// `SlotQueue` is a state machine that shares a node's slots fairly between builds. At most `slots` steps run at once,
/// and together they reserve no more memory than the node has, but a single step may always run. The next step is one
/// of the build with the fewest slots in the mesh. Within a build, and between equal builds, the earliest goes first.
/// No step overtakes it while its memory is not free, since many small steps would starve it.
///
/// Builds may belong to nested groups. The same rule then picks the group first, and groups with equally many take
/// turns.
///
/// A build's next step arrives a moment after its last one ended, when a large build already waits. So a freed slot is
/// held for its build for `Scheduler.slotHold`, against builds that have more slots and against no others. After a step
/// that only copies files it is held against all for half that time: the next step would queue again, or move its new
/// layer.
///
/// A slot that no step here waits for is offered to a client whose step is queued elsewhere
/// (MeshInternals.md#slot-offers).
package struct SlotQueue: Sendable {
    package typealias Ticket = UInt64

    /// `Waiter` is a step that waits or runs.
    private struct Waiter: Sendable {
        let ticket: Ticket
        let build: String
        /// Its groups, then its build.
        let path: [String]
        /// Its place in line at each level of `path`.
        var places: [Ticket]
        /// Bytes.
        var memory: Int64
        let isFinal: Bool
        let isCopy: Bool
    }

    /// `Hold` keeps a freed slot for the next step of its build.
    private struct Hold: Sendable {
        let build: String
        let path: [String]
        let memory: Int64
        /// The tick at which it ends.
        let end: Int
        /// Before this tick it holds against every build.
        let exclusiveEnd: Int
    }

    private let node: String
    private let slots: Int
    private let memory: Int64
    private var running: [Ticket: Waiter] = [:]
    private var waiters: [Waiter] = []
    private var last: Ticket = 0
    /// Oldest first; no more than there are free slots.
    private var holds: [Hold] = []
    private var offers = SlotOffers()
    private var ticks = 0
    private var runningElsewhere: [String: Int] = [:]

    package static let holdTicks = 4
    package static let tickInterval = Duration.nanoseconds(Scheduler.slotHold) / holdTicks

    /// Orders that may wait; more are refused.
    package static let waitersMax = NodeInfo.waitersMax

    /// - Parameters:
    ///   - memory: bytes.
    ///   - node: seeds the order of equal requests.
    package init(slots: Int, memory: Int64 = .max, node: String = "") {
        self.slots = slots
        self.memory = memory
        self.node = node
    }

    package var runningCount: Int { running.count }
    package var waitingCount: Int { waiters.count }

    /// Of a build or a group.
    package func runningCount(of name: String) -> Int { running.values.count { $0.path.contains(name) } }

    /// Nil when too many wait already. The slot of a step that `isFinal` is not held.
    package mutating func enter(
        _ build: String, groups: [String] = [], memory: Int64 = 0, isFinal: Bool = false, isCopy: Bool = false
    )
        -> Ticket?
    {
        guard waiters.count < Self.waitersMax else { return nil }
        last += 1
        let path = groups + [build]
        waiters.append(
            Waiter(
                ticket: last, build: build, path: path, places: Array(repeating: last, count: path.count),
                memory: memory, isFinal: isFinal, isCopy: isCopy))
        return last
    }

    /// Ends a step or a request, in whatever state it is.
    package mutating func leave(_ ticket: Ticket) {
        if let ended = running.removeValue(forKey: ticket), ticks > 0, !ended.isFinal {
            holds.append(
                Hold(
                    build: ended.build, path: ended.path, memory: ended.memory, end: ticks + Self.holdTicks,
                    exclusiveEnd: ended.isCopy ? ticks + Self.holdTicks / 2 : 0))
        }
        waiters.removeAll { $0.ticket == ticket }
        offers.remove(ticket)
    }

    /// Once every `tickInterval`. A queue that gets no ticks holds no slots.
    ///
    /// - Parameter runningElsewhere: by build or group, its slots on other nodes.
    package mutating func tick(runningElsewhere: [String: Int] = [:]) {
        ticks += 1
        holds.removeAll { [ticks] in $0.end <= ticks }
        self.runningElsewhere = runningElsewhere
    }

    /// The steps that run from now on, and the requests that are offered a slot.
    package mutating func grant() -> [Ticket] {
        guard running.count < slots, !waiters.isEmpty || offers.count > 0 else { return [] }
        var granted: [Ticket] = []
        for offer in offers.offered where offer.build != nil {
            guard let index = waiters.firstIndex(where: { $0.build == offer.build }) else { continue }
            offers.remove(offer.ticket)
            if let ticket = start(index, keeping: []) { granted.append(ticket) }
        }
        for hold in holds where ticks < hold.exclusiveEnd {
            guard let index = waiters.firstIndex(where: { $0.build == hold.build }) else { continue }
            if let ticket = start(index, keeping: []) { granted.append(ticket) }
        }
        var counts = slotsByBuild
        while running.count < slots, let next = nextWaiter(counts) {
            let path = waiters[next].path
            let kept = holds(against: path.map { ($0, counts[$0] ?? 0) }, counts)
            guard let ticket = start(next, keeping: kept) else { break }
            for name in path { counts[name, default: 0] += 1 }
            granted.append(ticket)
        }
        while waiters.isEmpty, running.count + offers.offered.count < slots {
            let before = self
            guard let ticket = offers.offerNext(where: { before.isIdle(for: $0, counts) }) else { break }
            granted.append(ticket)
        }
        return granted
    }

    private var slotsByBuild: [String: Int] {
        running.values.reduce(into: runningElsewhere) { for name in $1.path { $0[name, default: 0] += 1 } }
    }

    private func nextWaiter(_ counts: [String: Int]) -> Int? {
        var candidates = Array(waiters.indices)
        var level = 0
        func rank(_ index: Int) -> (Int, Ticket) {
            (counts[waiters[index].path[level]] ?? 0, waiters[index].places[level])
        }
        while let best = candidates.min(by: { rank($0) < rank($1) }) {
            let path = waiters[best].path
            if level == path.count - 1 { return best }
            candidates.removeAll { waiters[$0].path[level] != path[level] || level == waiters[$0].path.count - 1 }
            level += 1
        }
        return nil
    }

    /// The groups of a step that starts go to the end of the line. By arrival alone, one with many builds would win every tie.
    private mutating func requeue(groupsOf started: Waiter) {
        for level in started.path.indices.dropLast() {
            last += 1
            for index in waiters.indices where waiters[index].path.starts(with: started.path[...level]) {
                waiters[index].places[level] = last
            }
        }
    }

    /// The bytes that are free beside the running steps and `others`; nil when no slot is, or too little for `need`.
    private func freeMemory(for need: Int64, beside others: [Int64]) -> Int64? {
        let taken = running.values.map(\.memory) + others
        let free = taken.reduce(memory) { max($0, 0) - $1 }
        return taken.count < slots && (taken.isEmpty || need <= free) ? free : nil
    }

    /// Nil when the waiter does not fit beside the holds with the indices `kept`.
    private mutating func start(_ index: Int, keeping kept: [Int]) -> Ticket? {
        var waiter = waiters[index]
        guard let free = freeMemory(for: waiter.memory, beside: kept.map { holds[$0].memory } + offers.reserved) else {
            return nil
        }
        if let own = holds.lastIndex(where: { $0.build == waiter.build }) {
            // A COPY between two RUN steps keeps their memory for the build.
            if waiter.memory == 0 { waiter.memory = min(holds[own].memory, free) }
            holds.remove(at: own)
        } else if running.count + holds.count >= slots, let lost = holds.indices.first(where: { !kept.contains($0) }) {
            holds.remove(at: lost)
        }
        waiters.remove(at: index)
        running[waiter.ticket] = waiter
        requeue(groupsOf: waiter)
        return waiter.ticket
    }

    /// Indices of the holds whose builds would go before the one with the path `other` if their next steps were waiting.
    private func holds(against other: [(name: String, slots: Int)], _ counts: [String: Int]) -> [Int] {
        var held: [String: Int] = [:]
        return holds.indices.filter { index in
            guard let (name, rival) = zip(holds[index].path, other).first(where: { $0 != $1.name }) else {
                return false
            }
            held[name, default: 0] += 1
            return counts[name, default: 0] + held[name, default: 0] <= rival.slots || ticks < holds[index].exclusiveEnd
        }
    }

    // MARK: Offers

    /// Asks for an idle slot for a build that has `running` slots. Nil when there are too many requests.
    package mutating func request(running: Int, memory: Int64 = 0) -> Ticket? {
        guard offers.count < Self.waitersMax else { return nil }
        last += 1
        let lot = UInt64(BlobDigest(of: Array("\(node) \(last)".utf8)).hex.prefix(15), radix: 16) ?? 0
        offers.add(SlotOffers.Request(ticket: last, running: running, memory: memory, lot: lot))
        return last
    }

    /// Whether an offered slot was freed by a step whose successor is probably about to arrive.
    package var expectsSteps: Bool { running.count + holds.count + offers.offered.count > slots }

    /// Reserves the offered slot. False when a step has taken it meanwhile: the request then waits again.
    package mutating func reserve(_ ticket: Ticket) -> Bool {
        guard var request = offers.remove(ticket) else { return false }
        request.isReserved = waiters.isEmpty && isIdle(for: request, slotsByBuild)
        offers.add(request)
        return request.isReserved
    }

    /// The next step of `build` gets the reserved slot.
    package mutating func accept(_ ticket: Ticket, for build: String) { offers.accept(ticket, for: build) }

    /// Any step that arrives may take the accepted slot from now on. It is still offered to no other client.
    package mutating func endReservation(_ ticket: Ticket) { offers.endReservation(ticket) }

    private func isIdle(for request: SlotOffers.Request, _ counts: [String: Int]) -> Bool {
        let held = holds(against: [("", request.running)], counts).map { holds[$0].memory }
        return freeMemory(for: request.memory, beside: held + offers.offered.map(\.memory)) != nil
    }
}
