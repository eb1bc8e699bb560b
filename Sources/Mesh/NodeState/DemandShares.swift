// What a client tells each node of its build: a share of its backlog, and how many slots it has on the others.
package import MeshProtocol

package struct DemandShares: Sendable {
    private let build: String
    /// Ready stages that were not sent to any node.
    package var backlog = 0
    /// Other work that waits for a worker.
    var waiting = 0
    /// Nodes would hold freed slots idle for one target of a bake, against its others that have a step elsewhere.
    var hasSiblings = false
    /// By node that accepted its last report: the slots that the build had there.
    private var running: [String: Int] = [:]

    package init(build: String) { self.build = build }

    /// The shares of all nodes add up to the backlog.
    package func report(to node: String) -> BuildDemand {
        let others = running.filter { $0.key != node }
        let (share, rest) = (backlog + waiting).quotientAndRemainder(dividingBy: others.count + 1)
        let position = others.keys.count { $0 < node }
        // The others do not leave it a share until it has answered once.
        let isCounted = running[node] != nil
        return BuildDemand(
            build: build, backlog: isCounted ? share + (position < rest ? 1 : 0) : 0,
            runningElsewhere: hasSiblings ? 0 : others.values.reduce(0, +))
    }

    /// - Parameter answer: nil for a node that is lost or did not accept the report.
    package mutating func note(_ answer: BuildSlots?, from node: String) { running[node] = answer?.running }
}
