// Computes what a client reports to each node about its demand.
package import MeshProtocol

/// `DemandShares` tells each node its share of the backlog, and how many slots the build has on the others. A process
/// with several builds reports their sum, under the name of the oldest.
package struct DemandShares: Sendable {
    private static let skipsMax = 9

    /// By node that accepted the last report: the slots that the build had there.
    private var running: [String: Int] = [:]
    /// By node, the build that it was last told of.
    private var reported: [String: String] = [:]

    /// By node, the last report that was due, and how often it was skipped since.
    private var sent: [String: (demand: BuildDemand, skips: Int)] = [:]

    package init() {}

    /// The reports to send in order. The shares of all nodes add up to the backlog.
    ///
    /// - Parameter builds: oldest first.
    package mutating func reports(to node: String, of builds: [(name: String, backlog: Int)]) -> [BuildDemand] {
        guard let build = builds.first?.name else { return [] }
        let others = running.filter { $0.key != node }
        let (share, rest) = builds.reduce(0) { $0 + $1.backlog }.quotientAndRemainder(dividingBy: others.count + 1)
        let position = others.keys.count { $0 < node }
        // The others do not leave it a share until it has answered once.
        let isCounted = running[node] != nil
        let demand = BuildDemand(
            build: build, backlog: isCounted ? share + (position < rest ? 1 : 0) : 0,
            runningElsewhere: builds.count > 1 ? 0 : others.values.reduce(0, +))
        guard let ended = reported.updateValue(build, forKey: node), ended != build else { return [demand] }
        // A node keeps a report while the connection lasts.
        return [BuildDemand(build: ended, backlog: 0, runningElsewhere: 0), demand]
    }

    /// False for a report that would teach neither side anything: it repeats the last, has no backlog that could expire, and
    /// all `slots` of the build are known to be on other nodes.
    package mutating func isDue(_ demand: BuildDemand, at node: String, slots: Int) -> Bool {
        if let last = sent[node], last.demand == demand, last.skips < Self.skipsMax, demand.backlog == 0,
            running[node] == 0, slots <= running.values.reduce(0, +)
        {
            sent[node]?.skips += 1
            return false
        }
        sent[node] = (demand, 0)
        return true
    }

    /// - Parameter answer: nil for a node that is lost or did not accept the report.
    package mutating func note(_ answer: BuildSlots?, from node: String) { running[node] = answer?.running }
}
