// Sends a stage that needs more memory than a node has to a larger node, also if it must wait there.

extension Scheduler {
    /// The stage ran out of memory with `bytes` to itself; told before its failure. False if no node that may run it has more.
    package mutating func requireMemory(above bytes: Int64, for stage: StageIndex, of id: BuildID) -> Bool {
        let index = Int(stage.raw)
        guard let build = buildSlots[id], builds[build].graph.works.indices.contains(index) else { return false }
        let need = bytes.clampedSum(1)
        guard !largeNodes(for: index, of: build, memory: need).isEmpty else { return false }
        builds[build].graph.setMemory(index, need)
        return true
    }

    /// Queues a ready stage for a node that is large enough; false without one. The binding ends when it leaves that queue.
    mutating func bindToLargeNode(_ stage: Int, of build: Int, memory: Int64) -> Bool {
        let large = largeNodes(for: stage, of: build, memory: memory)
        guard !large.isEmpty else { return false }
        largeNodeTurn += 1
        let free = large.first { nodes[$0].idleSlots(.run) > 0 && nodes[$0].fits(memory) }
        builds[build].graph.bind(stage, to: Int32(free ?? large[largeNodeTurn % large.count]))
        builds[build].push(stage)
        return true
    }

    private mutating func largeNodes(for stage: Int, of build: Int, memory: Int64) -> [Int] {
        guard builds[build].graph.works[stage].place == .anywhere else { return [] }
        return workers.filter { (nodes[$0].capacity.memory ?? 0) >= memory && mayRun(stage, of: build, on: $0) }
    }
}
