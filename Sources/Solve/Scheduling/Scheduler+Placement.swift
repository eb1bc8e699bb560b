// Which of the free nodes takes a shard, and what happens when its memory fits on none.

extension Scheduler {
    /// The cheapest of the open nodes that were looked at; nil when the memory fits on none of all open ones.
    mutating func place(_ offer: ShardOffer, of build: Int, notOn full: NodeBits) -> Int? {
        let (stage, memory) = (Int(offer.shard[0].raw), offer.memory)
        let work = builds[build].graph.works[stage]
        let index = work.slot.index
        let parentNode = Int(builds[build].graph.stages[stage].parentNode)
        let home = work.home.flatMap { nodeSlots[$0] } ?? -1
        let avoided = builds[build].setbacks.isEmpty ? -1 : builds[build].setbacks[Int32(stage)]?.node ?? -1
        let fetchTime = PlacementCost.time(toFetch: work.bytes)
        var best: PlacementCost?
        func consider(_ node: Int, after time: Int64) {
            guard nodes[node].fits(memory) else { return }
            let cost = cost(of: work.slot, after: time, on: node, home: home, avoided: avoided)
            if let known = best, known <= cost { return }
            best = cost
        }
        for node in [parentNode, home] where openNodes[index].contains(node) && !full.contains(node) {
            consider(node, after: node == parentNode ? 0 : fetchTime)
        }
        if !builds[build].graph.held.isEmpty {
            for (id, bytes) in builds[build].graph.held[Int32(stage)] ?? [:] {
                guard let node = nodeSlots[id], openNodes[index].contains(node), !full.contains(node) else { continue }
                consider(node, after: PlacementCost.time(toFetch: work.bytes - bytes))
            }
        }
        // Of those above some may come again, as if they had nothing: the least cost counts.
        let first = nextOpenNode(from: nodeCursors[index], index, full)
        var next = first
        var seen = 0
        while let node = next, seen < PlacementCost.candidatesMax || best == nil {
            consider(node, after: fetchTime)
            seen += 1
            next = nextOpenNode(from: node + 1, index, full)
            if next == first { break }
        }
        if let best { nodeCursors[index] = best.node + 1 }
        return best?.node
    }

    private func nextOpenNode(from node: Int, _ index: Int, _ full: NodeBits) -> Int? {
        openNodes[index].first(from: node, notIn: full) ?? openNodes[index].first(from: 0, notIn: full)
    }

    /// - Parameter fetchTime: nanoseconds until the node has what the stage is built on.
    @inline(__always) func cost(
        of slot: SlotClass, after fetchTime: Int64, on node: Int, home: Int, avoided: Int
    ) -> PlacementCost {
        let load = nodes[node]
        let (others, slots) = (load.byOthers(slot), max(load.slots(slot), 1))
        let used = load.used(slot) + others
        var time = fetchTime
        if used >= slots, others > 0, load.holdsSlot(at: now) {
            // Better than another busy node, worse than an idle one: the slot is not held against every build.
            time = time.clampedSum(Scheduler.waitMax / 2)
        } else if used >= slots {
            time = time.clampedSum(load.backlog / Int64(slots))
            // Nobody says how long the work of others takes. After this time another node would get the shard.
            if others > 0 { time = time.clampedSum(Scheduler.waitMax) }
        }
        if node == avoided { time = .max }
        return PlacementCost(time: time, load: used * 1000 / slots, home: node == home ? 0 : 1, node: node)
    }

    // MARK: Memory

    /// The open node with the most memory, for a stage that fits on none now.
    func roomiestNode(notIn closed: NodeBits) -> Int? {
        var best: Int?
        var next = openNodes[SlotClass.run.index].first(from: 0, notIn: closed)
        while let node = next {
            let memory = nodes[node].capacity.memory ?? .max
            if let known = best, memory <= nodes[known].capacity.memory ?? .max {} else { best = node }
            next = openNodes[SlotClass.run.index].first(from: node + 1, notIn: closed)
        }
        return best
    }

    mutating func reserve(_ node: Int, for stage: Int, of build: Int) {
        nodes[node].reserved = NodeLoad.Reservation(build: build, stage: stage)
        refresh(node)
    }

    /// Assigns the stages for which a node was kept free, where they fit by now.
    mutating func assignReserved(_ effects: inout [Effect]) {
        var next = reservedNodes.first(from: 0, notIn: NodeBits())
        while let node = next {
            next = reservedNodes.first(from: node + 1, notIn: NodeBits())
            guard let reserved = nodes[node].reserved else { continue }
            // A stage that was queued twice may be bound to a larger node by now, with a chain that is pinned there.
            let stage = builds[reserved.build].graph.stages[reserved.stage]
            guard stage.phase == .ready, stage.bound < 0 || stage.bound == node,
                mayRun(reserved.stage, of: reserved.build, on: node)
            else {
                releaseReservation(node)
                continue
            }
            let offer = offer(from: reserved.stage, of: reserved.build, to: node)
            guard nodes[node].fits(offer.memory), nodes[node].hasRoom(.run) else { continue }
            nodes[node].reserved = nil
            assign(offer, of: reserved.build, to: node, &effects)
        }
    }
}
