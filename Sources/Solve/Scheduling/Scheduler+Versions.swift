// Keeps work from nodes that do not take its version or lack a capability.

extension Scheduler {
    package struct Requirements: Sendable, Hashable, Comparable {
        package var version: UInt32
        package var capabilities: UInt32
        package var platforms: UInt32

        package init(version: UInt32, capabilities: UInt32, platforms: UInt32 = 0) {
            self.version = version
            self.capabilities = capabilities
            self.platforms = platforms
        }

        package static func < (left: Self, right: Self) -> Bool {
            (left.version, left.capabilities, left.platforms) < (right.version, right.capabilities, right.platforms)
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
        guard needs.capabilities != 0 || !commonVersions.contains(UInt64(needs.version)) else { return closed }
        for node in nodes.indices where !nodes[node].capacity.meets(needs) { closed.set(node, to: true) }
        return closed
    }
}

extension [NodeLoad] {
    /// The protocol versions that every node supports.
    var commonVersions: Range<UInt64> {
        reduce(0..<UInt64.max) { common, node in
            let versions = node.capacity.versions
            return common.clamped(to: UInt64(versions.lowerBound)..<UInt64(versions.upperBound) + 1)
        }
    }
}

extension Scheduler.NodeCapacity {
    /// False without slots, and for a client that stands by for what no node can run.
    package var sharesWork: Bool { run > 0 && versions != Self.noVersions }

    package func meets(_ needs: Scheduler.Requirements) -> Bool {
        isEquipped(for: needs) && (versions.contains(needs.version) || needs.capabilities & fallbackCapabilities != 0)
    }

    /// It has the capabilities and runs the platform, natively or not.
    func isEquipped(for needs: Scheduler.Requirements) -> Bool {
        needs.capabilities & ~capabilities == 0 && needs.platforms & ~(nativePlatforms | emulatedPlatforms) == 0
    }
}
