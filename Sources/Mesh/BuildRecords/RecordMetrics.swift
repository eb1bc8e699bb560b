// Totals over the builds whose primary replica is on this node, so that a sum over all nodes counts each build once.
package import MeshProtocol

package struct RecordMetrics: Sendable {
    /// Under `running`, those that run now.
    package private(set) var builds: [BuildSummary.Outcome: Int] = [:]
    package private(set) var hits = ["repo": 0, "step": 0, "content": 0]
    package private(set) var misses = 0
    package private(set) var waits = BuildCounts.waitBounds.map { _ in 0 }
    package private(set) var waitSeconds = 0.0
    /// Of all records on this node.
    package internal(set) var bytes = 0

    mutating func note(_ new: StoredRecord, after old: StoredRecord?) {
        if let old, old.isPrimary, old.summary.outcome == .running { builds[.running, default: 0] -= 1 }
        guard new.isPrimary else { return }
        builds[new.summary.outcome, default: 0] += 1
        let before = old?.summary.counts ?? BuildCounts()
        let after = new.summary.counts
        func growth(_ count: (BuildCounts) -> UInt32) -> Int { max(0, Int(count(after)) - Int(count(before))) }
        hits.merge(
            ["repo": growth(\.repoHits), "step": growth(\.stepHits), "content": growth(\.contentHits)],
            uniquingKeysWith: &+)
        misses &+= growth(\.built)
        for index in waits.indices { waits[index] &+= growth { $0.waits[index] } }
        waitSeconds += max(0, Double(after.waitMilliseconds) - Double(before.waitMilliseconds)) / 1_000
    }
}
