// Keeps work from nodes that do not take its version.

extension Scheduler {
    /// The nodes that take no shard of this version from the build now, whatever room they have.
    func closedNodes(to version: UInt32, _ slot: SlotClass, of build: Int) -> NodeBits {
        guard slot == .run else { return NodeBits() }
        var closed = builds[build].fullNodes
        guard !commonVersions.contains(UInt64(version)) else { return closed }
        for node in nodes.indices where !nodes[node].capacity.versions.contains(version) { closed.set(node, to: true) }
        return closed
    }

    mutating func countVersions() {
        commonVersions = nodes.reduce(0..<UInt64.max) { common, node in
            let versions = node.capacity.versions
            return common.clamped(to: UInt64(versions.lowerBound)..<UInt64(versions.upperBound) + 1)
        }
    }

    /// Queues the parked stages again for which a node is free.
    mutating func unpark(_ build: Int) {
        for (version, stages) in builds[build].parked.sorted(by: { $0.key < $1.key }) {
            let closed = closedNodes(to: version, .run, of: build)
            guard openNodes[SlotClass.run.index].first(from: 0, notIn: closed) != nil else { continue }
            builds[build].parked[version] = nil
            for stage in stages where builds[build].graph.stages[stage].phase == .ready { builds[build].push(stage) }
        }
    }

    /// The first ready stage of the build that waits because no node that is there takes its version.
    package func unsupportedStage(of id: BuildID) -> (stage: StageIndex, version: UInt32)? {
        guard let build = buildSlots[id] else { return nil }
        let workers = nodes.filter { $0.presence == .present && $0.capacity.run > 0 }
        for (version, stages) in builds[build].parked.sorted(by: { $0.key < $1.key })
        where !workers.isEmpty && !workers.contains(where: { $0.capacity.versions.contains(version) }) {
            guard let stage = stages.first(where: { builds[build].graph.stages[$0].phase == .ready }) else { continue }
            return (StageIndex(Int32(stage)), version)
        }
        return nil
    }
}
