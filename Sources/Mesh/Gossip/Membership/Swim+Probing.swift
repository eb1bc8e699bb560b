// Probes one neighbor after the other: directly, then through others.

extension Swim {
    struct Probe: Sendable {
        let target: NodeName
        let sequence: UInt32
        let sentAt: Moment
        let sentWallMilliseconds: Int64
        /// When it is asked again; the first time others are asked, too.
        var againAt: Moment
        let endAt: Moment
        var isRepeated = false
        var relaysAsked = 0
        var nacks = 0
        var isAnswered = false

        var nextAt: Moment { isAnswered ? endAt : min(againAt, endAt) }
    }

    private func scaled(_ nanoseconds: Int64) -> Int64 { nanoseconds * backoff.probeFactor(members: members) }

    mutating func settleProbe() {
        if let current = probe {
            if now >= current.endAt {
                if !current.isAnswered { fail(current) }
                probe = nil
            } else if now >= current.againAt, !current.isAnswered {
                askAgain(current)
            }
        }
        if probe == nil, now >= probeAt { beginProbe() }
    }

    private mutating func beginProbe() {
        probeAt = now + scaled(timing.probeInterval)
        guard !own.hasLeft, let slot = nextTarget() else { return }
        sequence &+= 1
        probe = Probe(
            target: table.rows[slot].record.name, sequence: sequence, sentAt: now,
            sentWallMilliseconds: wallMilliseconds, againAt: now + scaled(timing.probeTimeout), endAt: probeAt)
        send(.ping(sequence: sequence), to: slot)
    }

    /// Accused members come first. Then each neighbor is probed once in a round, in random order.
    private mutating func nextTarget() -> Int? {
        while let accusation = urgent.popLast() {
            if let slot = table.slot(of: accusation.name), table.rows[slot].state.isPresent { return slot }
        }
        order = order.filter(table.neighbors().contains)
        if order.isEmpty { order = others(.max, except: 0) }
        return order.popLast()
    }

    /// A new member comes at a random place of the rest of the round.
    mutating func insertInOrder(_ slot: Int) { order.insert(slot, at: choices.below(order.count + 1)) }

    private mutating func askAgain(_ current: Probe) {
        let interval = timing.repeatInterval(members: members)
        let next = interval.map { now + scaled($0) } ?? .never
        probe?.againAt = next
        probe?.isRepeated = interval != nil
        guard let target = table.slot(of: current.target) else { return }
        if !current.isRepeated { askRelays(current, target) }
        if interval != nil { ask(.ping(sequence: current.sequence), target) }
    }

    private mutating func askRelays(_ current: Probe, _ target: Int) {
        for slot in others(timing.relaysCount, except: target) {
            probe?.relaysAsked += 1
            send(.request(sequence: current.sequence, target: current.target), to: slot)
        }
    }

    private mutating func fail(_ failed: Probe) {
        counts.failedProbes += 1
        // Relays that answer that they got no answer either show that this node is well.
        let missing = failed.relaysAsked == 0 ? 1 : failed.relaysAsked - failed.nacks
        backoff.adjustHealth(by: max(missing, 0))
        guard let slot = table.slot(of: failed.target), table.rows[slot].state.isPresent else { return }
        accuse(slot, .silent)
    }

    /// `peer` answered, for itself or for the target.
    mutating func noteAck(_ sequence: UInt32, wallMilliseconds wall: Int64, from peer: NodeName) {
        if forwardAck(sequence, wallMilliseconds: wall, from: peer) { return }
        guard let current = probe, current.sequence == sequence else { return }
        if !current.isAnswered { backoff.adjustHealth(by: -1) }
        probe?.isAnswered = true
        // Which of several pings is answered, nobody knows (Karn's rule).
        guard peer == current.target, !current.isRepeated, let slot = table.slot(of: peer) else { return }
        let nanoseconds = now.since(current.sentAt)
        table.noteRoundTrip(slot, microseconds: UInt32(clamping: nanoseconds / 1000))
        noteClock(current, wall, nanoseconds, table.rows[slot].record.nameHash)
    }

    mutating func noteNack(_ sequence: UInt32) {
        if probe?.sequence == sequence { probe?.nacks += 1 }
    }

    private mutating func noteClock(_ probe: Probe, _ wall: Int64, _ nanoseconds: Int64, _ peer: UInt64) {
        let expected = probe.sentWallMilliseconds.addingReportingOverflow(nanoseconds / 2_000_000).partialValue
        let (offset, overflow) = expected.subtractingReportingOverflow(wall)
        offsets.note(overflow ? .max : offset, peer: peer)
        guard let changed = offsets.change() else { return }
        let text =
            offsets.isWrong
            ? "this clock is \(changed) ms off the median of its peers" : "this clock agrees with its peers again"
        warn(.clock, own.name, text)
    }
}
