// Keeps work from nodes that lack a capability or only stand by.

extension Scheduler {
    package struct Requirements: Sendable, Hashable, Comparable {
        package var capabilities: UInt32
        package var platforms: UInt32

        package init(capabilities: UInt32, platforms: UInt32 = 0) {
            self.capabilities = capabilities
            self.platforms = platforms
        }

        package static func < (left: Self, right: Self) -> Bool {
            (left.capabilities, left.platforms) < (right.capabilities, right.platforms)
        }
    }

    /// The nodes that take no such shard from the build now, whatever room they have.
    mutating func closedNodes(to needs: Requirements, _ slot: SlotClass, of build: Int) -> NodeBits {
        guard slot == .run else { return NodeBits() }
        var closed = builds[build].fullNodes
        if dependsOnPlatform(needs) {
            let hosts = indexOfHosts(for: needs)
            return platformHosts[hosts].closed.union(closed)
        }
        guard needs.capabilities != 0 || hasStandby else { return closed }
        for node in nodes.indices where !nodes[node].capacity.meets(needs) { closed.set(node, to: true) }
        return closed
    }
}

extension Scheduler.NodeCapacity {
    /// False without slots, and for a client that stands by for what no node can run.
    package var sharesWork: Bool { run > 0 && !isStandby }

    package func meets(_ needs: Scheduler.Requirements) -> Bool {
        isEquipped(for: needs) && (!isStandby || needs.capabilities & fallbackCapabilities != 0)
    }

    /// It has the capabilities and runs the platform, natively or not.
    func isEquipped(for needs: Scheduler.Requirements) -> Bool {
        needs.capabilities & ~capabilities == 0 && needs.platforms & ~(nativePlatforms | emulatedPlatforms) == 0
    }
}
