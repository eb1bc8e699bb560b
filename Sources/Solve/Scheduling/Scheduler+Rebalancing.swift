// Idle nodes help: shards that wait elsewhere are recalled, shards that take far too long are copied.

extension Scheduler {
    /// A shard that its node did not start for so long is given to an idle node: longer than a round trip and the start
    /// of a worker, so that a busy mesh isn't recalled from hand to hand. Nanoseconds.
    static let waitMax: Int64 = 500_000_000
    /// Each time that a stage was recalled doubles how long it may wait the next time, so often: whoever moves it knows no
    /// better than the last time, and it loses its place in the queue and what was fetched for it.
    static let waitDoublingsMax = 7

    /// Runs after `dispatch`: a slot that is still free has no ready stage that may take it.
    mutating func rebalance(_ effects: inout [Effect]) {
        let queued = queuedShards()
        for node in nodes.indices where !queued.isEmpty && nodes[node].isIdleWithoutOffers {
            move(oneOf: queued, to: node, &effects)
        }
        var idle = SlotClass.allCases.map { slot in nodes.reduce(0) { $0 + $1.idleSlots(slot) } }
        for row in rowsByUrgency(where: { isWaitingTooLong($0) }) {
            guard let assignment = shards.held(row), let build = build(of: row) else { continue }
            let index = assignment.slot.index
            guard idle[index] > nodes[assignment.node].idleSlots(assignment.slot) else { continue }
            if !hasOpenNode(beside: assignment, build) {
                guard isEmulationFaster(than: assignment, of: build) else { continue }
                shards.rows[row].isRecalledToEmulate = true
            }
            idle[index] -= 1
            recall(row, &effects)
        }
        for row in rowsByUrgency(where: { $0.isOverdue(at: now, in: builds) }) {
            guard let assignment = shards.held(row), idle[assignment.slot.index] > 0 else { continue }
            idle[assignment.slot.index] -= 1
            copy(row, &effects)
        }
    }

    mutating func copy(_ id: BuildID, _ stage: StageIndex, _ effects: inout [Effect]) {
        guard let build = buildSlots[id], stage.raw >= 0, Int(stage.raw) < builds[build].graph.count else { return }
        let record = builds[build].graph.stages[Int(stage.raw)]
        if record.phase == .assigned { copy(Int(record.owner), &effects) }
    }

    // Starts what remains of a shard on another node as well. Safe: the first result wins, and publication decides.
    private mutating func copy(_ row: Int, _ effects: inout [Effect]) {
        guard let build = build(of: row), builds[build].stopping == nil, let assignment = shards.held(row),
            assignment.movable, !assignment.stopping, assignment.twin < 0, hasOpenNode(beside: assignment, build)
        else { return }
        let remaining = assignment.shard.indices.filter { !assignment.isReported($0) }.map { assignment.shard[$0] }
        // A parent's result may have been lost since the shard began: its node still has it, another can't.
        // Nor can another node fetch a cache mount that the stage is using.
        guard let head = remaining.first, builds[build].graph.stages[Int(head.raw)].pending == 0,
            !builds[build].graph.needsData(Int(head.raw))
        else { return }
        var shard = Shard(head)
        for stage in remaining.dropFirst() { shard.append(stage) }
        let offer = builds[build].graph.offer(shard)
        builds[build].avoid(assignment.node, for: head)
        let closed = closedNodes(to: offer.requirements, assignment.slot, of: build)
        guard let node = place(offer, of: build, notOn: closed), node != assignment.node,
            !nodes[node].isTooSmall(for: offer.memory)
        else { return }
        assign(offer, of: build, to: node, copied: row, &effects)
    }

    mutating func recall(_ row: Int, _ effects: inout [Effect]) {
        guard let assignment = shards.held(row), !assignment.recalled, !assignment.stopping else { return }
        shards.rows[row].recalled = true
        let stage = assignment.shard[assignment.wait == .slot ? assignment.firstUnreported : 0]
        effects.append(.recall(assignment.build, stage, nodes[assignment.node].id, shards.attempt(of: row)))
    }

    private func isWaitingTooLong(_ assignment: Assignment) -> Bool {
        guard assignment.isSilent else { return false }
        let recalls = builds[assignment.buildSlot].setbacks[assignment.shard[0].raw]?.recalls ?? 0
        let timeout = nodes[assignment.node].startTimeout << Int64(min(recalls, Scheduler.waitDoublingsMax))
        return now.nanoseconds(since: assignment.since) >= max(timeout, cacheAdvantage(of: assignment))
    }

    // Critical path first.
    func rowsByUrgency(where condition: (Assignment) -> Bool) -> [Int] {
        var found: [(rank: Int64, row: Int)] = []
        for row in shards.rows.indices {
            guard let assignment = shards.held(row), condition(assignment), let build = build(of: row) else { continue }
            let head = Int(assignment.shard[assignment.firstUnreported].raw)
            found.append((builds[build].graph.stages[head].rank, row))
        }
        return found.sorted { $0.rank != $1.rank ? $0.rank > $1.rank : $0.row < $1.row }.map(\.row)
    }

    private mutating func hasOpenNode(beside assignment: Assignment, _ build: Int) -> Bool {
        var others = openNodes[assignment.slot.index]
        others.set(assignment.node, to: false)
        let needs = builds[build].graph.works[Int(assignment.shard[0].raw)].requirements
        let closed = closedNodes(to: needs, assignment.slot, of: build)
        guard dependsOnPlatform(needs) || hasStandby else {
            return others.first(from: 0, notIn: closed) != nil
        }
        // The idle slots that the caller counted may all be on nodes that do not take it.
        return others.members.contains { !closed.contains($0) && nodes[$0].idleSlots(assignment.slot) > 0 }
    }
}

extension Assignment {
    /// A shard is overdue when it takes so many times what was learned, …
    private static let overdueFactor: Int64 = 4
    /// … and at least so much longer: a copy of a short stage helps nobody. Nanoseconds.
    private static let overdueMin: Int64 = 5_000_000_000

    /// Its node has the inputs, and has reported neither a start nor a wait.
    fileprivate var isSilent: Bool {
        movable && !started && wait == .nothing && !awaitsSupply && !recalled && !stopping && twin < 0
    }

    fileprivate func isOverdue(at now: Scheduler.Moment, in builds: [BuildState]) -> Bool {
        guard movable, started, wait == .nothing, !stopping, twin < 0, !copyFailed, expected > 0 else { return false }
        guard builds[buildSlot].id == build, !builds[buildSlot].ended,
            builds[buildSlot].graph.works[Int(shard[firstUnreported].raw)].isCopiedWhenOverdue
        else { return false }
        let elapsed = now.nanoseconds(since: since)
        return elapsed >= expected.clampedProduct(Self.overdueFactor)
            && elapsed >= expected.clampedSum(Self.overdueMin)
    }
}

extension NodeLoad {
    /// A node that reports its queue is silent only when it is stalled. A recall then cancels the RPC, and may stop a step
    /// that has just started.
    fileprivate var startTimeout: Int64 { capacity.offersSlots ? 10 * Scheduler.waitMax : Scheduler.waitMax }

    fileprivate var isIdleWithoutOffers: Bool { !capacity.offersSlots && idleSlots(.run) > 0 }

    func idleSlots(_ slot: Scheduler.SlotClass) -> Int {
        presence == .present && reserved == nil ? max(slots(slot) - used(slot) - byOthers(slot), 0) : 0
    }
}
