// Moves stages from the queues of busy nodes to slots that other nodes offer (MeshInternals.md#slot-offers).

extension Scheduler {
    /// What a build has and wants of the mesh's slots.
    package struct Demand: Sendable, Equatable {
        /// Ready stages of class `run` that have no node yet.
        package var backlog = 0
        /// Shards that have a slot.
        package var running = 0
        /// The nodes whose offer would be accepted now.
        package var wanted: [NodeID] = []

        package init() {}

        fileprivate init(of state: BuildState, in shards: AssignmentTable, wanted: [NodeID]) {
            self.wanted = wanted
            running = shards.rows.count {
                $0.isHeld && $0.build == state.id && $0.slot == .run && $0.started && $0.wait == .nothing
            }
            guard state.stopping == nil, state.graph.counts.ready > 0 else { return }
            backlog = state.graph.stages.count { $0.phase == .ready && $0.slot == .run }
        }
    }

    /// Looks at all stages: for a timer, not for each event.
    package mutating func demand(of id: BuildID) -> Demand {
        guard let build = buildSlots[id] else { return Demand() }
        let queued = queuedShards().filter { $0.id == id }
        let wanted = queued.isEmpty ? [] : workers.filter { first(of: queued, for: $0) != nil }.map { nodes[$0] }
        return Demand(of: builds[build], in: shards, wanted: wanted.filter(\.capacity.offersSlots).map(\.id))
    }

    mutating func setWait(_ wait: Wait, of row: Int) {
        nodes[shards.rows[row].node].setWait(wait, of: shards.rows[row])
        shards.rows[row].setWait(wait, at: now)
        refresh(shards.rows[row].node)
    }

    /// Critical path first.
    func queuedShards() -> [QueuedShard] {
        rowsByUrgency { $0.wait == .slot }.compactMap { row in
            let held = shards.rows[row]
            return QueuedShard(held, row: row, of: builds[held.buildSlot], on: nodes[held.node], at: now)
        }
    }

    private mutating func first(of queued: [QueuedShard], for node: Int) -> QueuedShard? {
        queued.first {
            !shards.rows[$0.row].recalled
                && $0.mayMove(to: nodes[node], at: node, mayRun: mayRun($0.stage, of: $0.build, on: node))
        }
    }

    mutating func move(oneOf queued: [QueuedShard], to node: Int, _ effects: inout [Effect]) {
        guard let row = first(of: queued, for: node)?.row else { return }
        shards.rows[row].destination = Int32(node)
        recall(row, &effects)
    }

    /// If the node can no longer take the stage, it is placed as usual.
    mutating func completeMove(of stage: StageIndex, in build: Int, to node: Int, _ effects: inout [Effect]) {
        guard builds[build].noteMove(of: stage, to: node), openNodes[SlotClass.run.index].contains(node) else { return }
        // A native node may have joined since the recall.
        guard builds[build].hasEmulationCost(stage) || mayRun(Int(stage.raw), of: build, on: node) else { return }
        let offer = offer(from: Int(stage.raw), of: build, to: node)
        guard nodes[node].fits(offer.memory), nodes[node].capacity.meets(offer.requirements) else { return }
        assign(offer, of: build, to: node, &effects)
    }
}

extension BuildState {
    fileprivate func hasEmulationCost(_ stage: Scheduler.StageIndex) -> Bool {
        graph.works[Int(stage.raw)].emulationCost != nil
    }

    /// Gives whether the build may still assign the stage there.
    fileprivate mutating func noteMove(of stage: Scheduler.StageIndex, to node: Int) -> Bool {
        avoid(-1, for: stage, wasRecalled: true)
        return stopping == nil && graph.stages[Int(stage.raw)].phase == .ready && !fullNodes.contains(node)
    }
}
