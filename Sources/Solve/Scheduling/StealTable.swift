// Matches shards that wait at full nodes with idle nodes, across builds that have a scheduler each.

/// A scheduler hears of other builds' work a second late, so builds that become ready together all choose the same node. The
/// builds of one process tell this table at once. It only makes offers: a wrong one costs time, never a result.
package struct StealTable<Build: Hashable & Sendable, Shard: Hashable & Sendable>: Sendable {
    /// A shard that a node has of a build. Nodes go by name, since each build numbers them by itself.
    package struct Held: Sendable, Equatable {
        package let shard: Shard
        /// For one that is being recalled, the node that will get it.
        package let node: String
        package let isWaiting: Bool
        /// Nodes whose offer its scheduler has answered.
        package let answered: Set<String>

        package init(_ shard: Shard, at node: String, isWaiting: Bool, answered: Set<String> = []) {
            (self.shard, self.node, self.isWaiting, self.answered) = (shard, node, isWaiting, answered)
        }
    }

    package struct Offer: Sendable, Equatable {
        package let build: Build
        package let shard: Shard
        package let node: String
    }

    private struct Row {
        var held: Held
        /// Later shards have greater numbers.
        let number: Int
        /// The node of an offer without an answer. Its slot counts as taken.
        var offered: String?
    }

    private var builds: [Build: (slots: [String: Int], rows: [Row])] = [:]
    private var rowCount = 0

    package init() {}

    /// Replaces what is known of a build; one that has ended has no slots and no shards.
    ///
    /// - Parameter slots: of the nodes that take its work.
    package mutating func step(_ build: Build, slots: [String: Int], held: [Held]) -> [Offer] {
        let known = Dictionary((builds[build]?.rows ?? []).map { ($0.held.shard, $0) }) { first, _ in first }
        let rows = held.map { held in
            rowCount += 1
            var row = known[held.shard] ?? Row(held: held, number: rowCount)
            row.held = held
            if let node = row.offered, !held.isWaiting || held.answered.contains(node) { row.offered = nil }
            return row
        }
        builds[build] = slots.isEmpty && rows.isEmpty ? nil : (slots, rows)
        return offers()
    }

    /// The latest shard goes first: a node is about to begin its earliest.
    private mutating func offers() -> [Offer] {
        var load: [String: Int] = [:]
        var waiting: [(number: Int, build: Build, index: Int)] = []
        for (build, state) in builds {
            for (index, row) in state.rows.enumerated() {
                load[row.offered ?? row.held.node, default: 0] += 1
                if row.held.isWaiting, row.offered == nil { waiting.append((row.number, build, index)) }
            }
        }
        var offers: [Offer] = []
        for (_, build, index) in waiting.sorted(by: { $0.number > $1.number }) {
            guard let (slots, rows) = builds[build] else { continue }
            let held = rows[index].held
            guard load[held.node, default: 0] > slots[held.node, default: 0] else { continue }
            let idle = slots.filter { load[$0.key, default: 0] < $0.value && !held.answered.contains($0.key) }
            guard let node = idle.keys.min(by: { (load[$0, default: 0], $0) < (load[$1, default: 0], $1) }) else {
                continue
            }
            load[held.node, default: 0] -= 1
            load[node, default: 0] += 1
            builds[build]?.rows[index].offered = node
            offers.append(Offer(build: build, shard: held.shard, node: node))
        }
        return offers
    }
}
