// One build inside a scheduler: its graph, its queues of ready stages, and what it holds of each node.

struct BuildState: Sendable {
    let id: Scheduler.BuildID
    let limits: Scheduler.BuildLimits
    var graph = BuildGraph()
    /// Ready stages that may run on any node, by class. Entries may be out of date: see `nextReady`.
    var queues = [ReadyHeap(), ReadyHeap()]
    /// Ready stages that must run on one node: by node, two queues each.
    var boundQueues: [ReadyHeap] = []
    /// Nodes with a bound queue that isn't empty, by class.
    var boundNodes = [NodeBits(), NodeBits()]
    /// By requirements, ready stages that none of the free nodes may run: out of the queue, so that they hold up no others.
    var parked: [ParkedStages] = []
    /// Since when parked stages that could be emulated wait for a native node.
    var nativeWaits: [Int: Scheduler.Moment] = [:]
    var cacheWaiters: [CacheMountWaiter] = []
    /// Since when stages wait for a node with warm caches.
    var cacheWaitStarts: [Int: Scheduler.Moment] = [:]
    /// Nanoseconds that a node stood idle while the stage waited for one that has its data.
    var idleWaits: [Int: Int64] = [:]
    /// Shards of class `run` by node, and the nodes where they reached `limits.tasksPerNode`.
    var runsOnNode: [Int] = []
    var fullNodes = NodeBits()
    /// Shards held by nodes, by class: what fairness compares.
    var shardsHeld = [0, 0]
    /// Shards that the build's end waits for.
    var awaited = 0
    var sealed = false
    var ended = false
    var stopping: Scheduler.StopReason?
    var firstFailure: Scheduler.StageIndex?
    /// Stages that came back from a failure or a lost node: how often, and which node to avoid next.
    var setbacks: [Int32: Setback] = [:]
    /// Ready stages that wait for a slot on a node where they have not failed.
    var retryWaiters: [Int] = []
    /// When it last got a slot, for ties between builds.
    var lastServed: UInt64 = 0
    /// The round in which nothing of it could be placed, by class.
    var blockedInRound: [UInt64] = [0, 0]

    struct Setback: Sendable {
        var tries = 0
        var node: Int
        /// How often nodes gave it back because it waited there for too long.
        var recalls = 0
        /// Also those that did not count as tries.
        private(set) var failures = 0
        private(set) var failedNodes = NodeBits()

        init(node: Int) { self.node = node }

        mutating func noteFailure(on node: Int) {
            self.node = node
            failures = failures + 1
            failedNodes.set(node, to: true)
        }
    }

    init(id: Scheduler.BuildID, limits: Scheduler.BuildLimits) {
        self.id = id
        self.limits = limits
    }

    var weight: Int { max(limits.weight, 1) }

    /// Something may run that was not told to end.
    var mayBeStopped: Bool { stopping == nil || stopping == .replanned }

    // MARK: Ready stages

    /// Makes a stage ready whose parents are all done. `nodes`: those that are present.
    mutating func enqueue(_ stage: Int, nodes: NodeBits) {
        graph.setPhase(stage, .ready)
        if graph.stages[stage].followsParent {
            let parentNode = graph.stages[stage].parentNode
            graph.bind(stage, to: nodes.contains(Int(parentNode)) ? parentNode : -1)
        } else if graph.stages[stage].bound >= 0, graph.works[stage].place == .anywhere {
            // It waited for a large node, which may have left since.
            graph.bind(stage, to: -1)
        }
        push(stage)
    }

    /// Queues a ready stage, or queues it again under a higher rank: the older entry is then found out of date.
    mutating func push(_ stage: Int) {
        let record = graph.stages[stage]
        guard record.bound >= 0 else {
            queues[record.slot.index].push(stage, rank: record.rank)
            return
        }
        let queue = Int(record.bound) * 2 + record.slot.index
        while boundQueues.count <= queue { boundQueues.append(ReadyHeap()) }
        boundQueues[queue].push(stage, rank: record.rank)
        boundNodes[record.slot.index].set(Int(record.bound), to: true)
    }

    /// The highest of the ready stages that may run anywhere. Drops entries of stages that are no longer ready or bound.
    mutating func nextReady(_ slot: Scheduler.SlotClass) -> Int? {
        while let stage = queues[slot.index].first {
            if graph.stages[stage].phase == .ready, graph.stages[stage].bound < 0 { return stage }
            queues[slot.index].popFirst()
        }
        return nil
    }

    /// The same for the stages bound to a node.
    mutating func nextReady(_ slot: Scheduler.SlotClass, boundTo node: Int) -> Int? {
        let queue = node * 2 + slot.index
        while queue < boundQueues.count, let stage = boundQueues[queue].first {
            if graph.stages[stage].phase == .ready, Int(graph.stages[stage].bound) == node { return stage }
            boundQueues[queue].popFirst()
        }
        boundNodes[slot.index].set(node, to: false)
        return nil
    }

    /// A node left: what was bound to it by bytes or memory may run anywhere, what was pinned goes on waiting.
    mutating func unbind(from node: Int, nodes: NodeBits) {
        for slot in Scheduler.SlotClass.allCases where node * 2 + slot.index < boundQueues.count {
            var kept: [Int] = []
            while let stage = nextReady(slot, boundTo: node) {
                boundQueues[node * 2 + slot.index].popFirst()
                if case .node = graph.works[stage].place {
                    kept.append(stage)
                    continue
                }
                graph.bind(stage, to: -1)
                push(stage)
            }
            for stage in kept { push(stage) }
        }
    }

    // MARK: Ends of stages

    /// The stage is done; children whose last parent it was are ready.
    mutating func complete(_ stage: Int, on node: Int, nodes: NodeBits) {
        graph.setPhase(stage, .done)
        graph.setOwner(stage, -1)
        let place = graph.place(of: stage, doneOn: Int32(node))
        graph.setNode(stage, place)
        if !setbacks.isEmpty { setbacks[Int32(stage)] = nil }
        var edge = graph.stages[stage].firstEdge
        while edge >= 0 {
            let child = Int(graph.edges[Int(edge)].child)
            graph.noteParentDone(child, edge: edge, at: place)
            let record = graph.stages[child]
            if record.pending == 0, record.phase == .waiting, stopping == nil { enqueue(child, nodes: nodes) }
            edge = graph.edges[Int(edge)].next
        }
    }

    mutating func fail(_ stage: Int) {
        graph.setPhase(stage, .failed)
        graph.setOwner(stage, Int32(stage))
        if firstFailure == nil { firstFailure = Scheduler.StageIndex(Int32(stage)) }
    }

    /// Nothing is queued any more.
    mutating func stop(_ reason: Scheduler.StopReason) {
        stopping = reason
        parked = []
        boundQueues = []
        queues = [ReadyHeap(), ReadyHeap()]
        boundNodes = [NodeBits(), NodeBits()]
    }

    /// Back from a node that did not run it to the end.
    mutating func requeue(_ stage: Int, nodes: NodeBits) {
        graph.setOwner(stage, -1)
        graph.setPhase(stage, .waiting)
        if graph.stages[stage].pending == 0, stopping == nil { enqueue(stage, nodes: nodes) }
    }

    /// Counts a try that ended in a retryable failure or with a node that had begun it. Answers whether there may be another.
    ///
    /// - Parameter isWithdrawn: the node has stopped accepting work. That is free once for each node, so that a stage
    ///   gets past any number of broken ones.
    mutating func noteSetback(_ stage: Int, on node: Int, isWithdrawn: Bool) -> Bool {
        var setback = setbacks[Int32(stage)] ?? Setback(node: node)
        if !isWithdrawn || setback.failedNodes.contains(node) { setback.tries += 1 }
        setback.noteFailure(on: node)
        setbacks[Int32(stage)] = setback
        return setback.tries < max(limits.attempts, 1)
    }

    mutating func noteRun(on node: Int, _ difference: Int) {
        while runsOnNode.count <= node { runsOnNode.append(0) }
        runsOnNode[node] += difference
        if let limit = limits.tasksPerNode { fullNodes.set(node, to: runsOnNode[node] >= max(limit, 1)) }
    }
}
