// The rules of platforms that each assignment is checked against.

@testable import Scheduling

extension World {
    /// - Parameter wasQueued: it comes from a queue, behind work of other clients that the books cannot see.
    mutating func checkPlatform(_ id: BuildID, _ shard: Shard, _ node: NodeID, wasQueued: Bool) {
        guard let build = builds[id], let capacity = nodes[node] else { return }
        for work in shard.map({ build.works[Int($0.raw)] }) where work.platforms & ~capacity.nativePlatforms != 0 {
            expect(work.platforms & ~capacity.emulatedPlatforms == 0, "node \(node.raw) cannot run its stage")
            let natives = nodes.filter { !draining.contains($0.key) && work.platforms & ~$0.value.nativePlatforms == 0 }
            guard !natives.isEmpty, work.place != .node(node) else { continue }
            expect(work.expected > 0 && work.expectedEmulated > 0, "emulated beside a native node without durations")
            // The books cannot see a slot that is reserved for a stage's memory.
            for (other, capacity) in natives where capacity.memory == nil && !wasQueued {
                let runs = shards.filter { $0.node == other && $0.slot == .run && !$0.isGone }
                let isAtLimit = runs.count { $0.build == id } >= build.limits.tasksPerNode ?? .max
                expect(runs.count >= capacity.run || isAtLimit, "emulated while native node \(other.raw) is idle")
            }
        }
    }
}
