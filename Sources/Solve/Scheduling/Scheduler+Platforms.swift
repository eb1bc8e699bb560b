// Which nodes take the work of a platform: those that run it natively, and without any, those that emulate it.

/// The nodes for work whose platform not all of them run natively.
struct PlatformHosts: Sendable {
    let needs: Scheduler.Requirements
    /// All but the native nodes; without a native node, all but those that emulate.
    var closed = NodeBits()
    var native = NodeBits()
    var emulating = NodeBits()

    /// Durations decide between waiting and emulation.
    var hasChoice: Bool { !native.isEmpty && !emulating.isEmpty }
}

extension Scheduler {
    /// Nodes that are there and have slots for shards of class `run`.
    var workers: [Int] { presentNodes.members.filter { nodes[$0].capacity.run > 0 } }

    func dependsOnPlatform(_ needs: Requirements) -> Bool { needs.platforms & ~commonPlatforms != 0 }

    mutating func addPlatforms(_ bits: UInt32, _ native: [NodeID], _ emulated: [NodeID]) {
        for node in native.compactMap({ nodeSlots[$0] }) { nodes[node].capacity.nativePlatforms |= bits }
        for node in emulated.compactMap({ nodeSlots[$0] }) { nodes[node].capacity.emulatedPlatforms |= bits }
        countPlatforms()
    }

    mutating func countPlatforms() {
        commonPlatforms = nodes.reduce(.max) { $1.capacity.run > 0 ? $0 & $1.capacity.nativePlatforms : $0 }
        platformHosts = []
    }

    /// The workers that meet the requirements; without any, those that stand in for missing platforms.
    func ableNodes(for needs: Requirements) -> [Int] {
        let able = workers.filter { nodes[$0].capacity.meets(needs) }
        guard able.isEmpty, dependsOnPlatform(needs) else { return able }
        return workers.filter { nodes[$0].capacity.isPlatformFallback && nodes[$0].capacity.isEquipped(for: needs) }
    }

    mutating func hosts(for needs: Requirements) -> PlatformHosts {
        let index = indexOfHosts(for: needs)
        return platformHosts[index]
    }

    /// In `platformHosts`, for callers that need one field and no copy of the others.
    mutating func indexOfHosts(for needs: Requirements) -> Int {
        for known in 0..<platformHosts.count where platformHosts[known].needs == needs { return known }
        var hosts = PlatformHosts(needs: needs)
        for node in ableNodes(for: needs) {
            let isNative = nodes[node].capacity.isNative(for: needs)
            hosts.native.set(node, to: isNative)
            hosts.emulating.set(node, to: !isNative)
        }
        let chosen = hosts.native.isEmpty ? hosts.emulating : hosts.native
        for node in nodes.indices where !chosen.contains(node) { hosts.closed.set(node, to: true) }
        platformHosts.append(hosts)
        return platformHosts.count - 1
    }

    /// For a node that the stage is bound to, or that was reserved for it. A pinned stage is emulated there although a
    /// native node is free: no other node has its files.
    mutating func mayRun(_ stage: Int, of build: Int, on node: Int) -> Bool {
        let needs = builds[build].graph.works[stage].requirements
        guard dependsOnPlatform(needs) else { return nodes[node].capacity.meets(needs) }
        let hosts = hosts(for: needs)
        let isPinned = builds[build].graph.works[stage].place == .node(nodes[node].id)
        return !hosts.closed.contains(node) || isPinned && hosts.emulating.contains(node)
    }

    /// The shard for such a node. Stages that follow an emulated one must not miss a native node with it.
    mutating func offer(from stage: Int, of build: Int, to node: Int) -> ShardOffer {
        let needs = builds[build].graph.works[stage].requirements
        let isClosed = dependsOnPlatform(needs) && hosts(for: needs).closed.contains(node)
        guard isClosed else { return builds[build].graph.offer(from: stage, common: commonPlatforms) }
        return builds[build].graph.offer(Shard(StageIndex(Int32(stage))))
    }
}

extension Scheduler.NodeCapacity {
    func isNative(for needs: Scheduler.Requirements) -> Bool { needs.platforms & ~nativePlatforms == 0 }
}
