// Tells each node how many slots the groups of a server's builds have on the other nodes.

package import MeshProtocol

/// `GroupDemands` reports only the largest groups, and withdraws the report of a group that is no longer among them.
package struct GroupDemands: Sendable {
    /// Each costs an RPC to every node a second. Smaller groups count only with their slots on the node that decides.
    private static let groupsMax = 8

    /// By node, the groups that it was told of, with their slots there.
    private var running: [String: [String: Int]] = [:]

    package init() {}

    /// - Parameter slots: by group, those of this process's builds.
    package mutating func reports(to node: String, of slots: [String: Int]) -> [BuildDemand] {
        let largest = slots.filter { $1 > 0 }.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
            .prefix(Self.groupsMax).map(\.key)
        let before = running.removeValue(forKey: node) ?? [:]
        // A node keeps a report for a minute.
        let withdrawn = before.keys.filter { !largest.contains($0) }.sorted()
        let reports =
            withdrawn.map { BuildDemand(build: $0, backlog: 0, runningElsewhere: 0) }
            + largest.map { group in
                BuildDemand(
                    build: group, backlog: 0, runningElsewhere: running.values.reduce(0) { $0 + ($1[group] ?? 0) })
            }
        for group in largest { running[node, default: [:]][group] = before[group] ?? 0 }
        return reports
    }

    /// The answer includes the slots that the group has through other servers.
    package mutating func note(_ answer: BuildSlots?, for group: String, from node: String) {
        if running[node]?[group] != nil { running[node]?[group] = answer?.running ?? 0 }
    }

    package mutating func forget(_ node: String) { running[node] = nil }
}
