// Which of the free nodes takes a shard, and what happens when its memory fits on none.

extension Scheduler {
    /// The cheapest of the open nodes that were looked at; nil when the memory fits on none of all open ones.
    mutating func place(_ offer: ShardOffer, of build: Int, notOn full: NodeBits) -> Int? {
        let stage = Int(offer.shard[0].raw)
        let memory = offer.memory
        let work = builds[build].graph.works[stage]
        let index = work.slot.index
        let parentNode = Int(builds[build].graph.stages[stage].parentNode)
        let home = work.home.flatMap { nodeSlots[$0] } ?? -1
        let avoided = builds[build].setbacks.isEmpty ? -1 : builds[build].setbacks[Int32(stage)]?.node ?? -1
        let fetchTime = PlacementCost.time(toFetch: work.bytes)
        var best: PlacementCost?
        func consider(_ node: Int, after time: Int64) {
            guard nodes[node].fits(memory) else { return }
            let cost = nodes[node].cost(of: work.slot, after: time, as: node, home: home, avoided: avoided, at: now)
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
        let first = openNodes[index].next(from: nodeCursors[index], notIn: full)
        var next = first
        var seen = 0
        while let node = next, seen < PlacementCost.candidatesMax || best == nil {
            consider(node, after: fetchTime)
            seen += 1
            next = openNodes[index].next(from: node + 1, notIn: full)
            if next == first { break }
        }
        if let best { nodeCursors[index] = best.node + 1 }
        return best?.node
    }

    // MARK: Memory

    /// The open node with the most memory, for a stage that fits on none now.
    func roomiestNode(notIn closed: NodeBits) -> Int? {
        openNodes[SlotClass.run.index].members.filter { !closed.contains($0) }
            .max { nodes[$0].capacity.memory ?? .max < nodes[$1].capacity.memory ?? .max }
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
