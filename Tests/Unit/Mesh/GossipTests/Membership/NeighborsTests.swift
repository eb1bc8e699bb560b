// A node gossips with at most six peers, and news still reaches the whole mesh.
import MembershipSimulation
import TestSupport
import Testing

@testable import Gossip

@Suite struct `Gossip neighbors` {
    /// By node, its neighbors. The nodes have the names of a simulated mesh.
    private func neighbors(count: Int) -> [Set<Int>] {
        let names = (0..<count).compactMap { NodeName("n\($0)") }
        return names.indices.map { node in
            let peers = names.indices.filter { $0 != node }
            let chosen = Neighbors(of: names[node], among: peers.map { names[$0].stableHash })
            return Set(peers.filter { chosen.contains(names[$0].stableHash) })
        }
    }

    private func row(_ number: Int) throws -> MemberTable.Row {
        let peer = try #require(PlayedPeer("n\(number)"))
        return MemberTable.Row(record: peer.record, changedAt: Moment(nanoseconds: 0), state: .alive)
    }

    @Test(arguments: 1...7) func `are all peers in a small mesh`(count: Int) {
        for peers in neighbors(count: count) { #expect(peers.count == count - 1) }
    }

    @Test(arguments: [(8, 3), (20, 4), (60, 5), (300, 6)])
    func `are symmetric, at most six, and connect the mesh in few hops`(count: Int, hops: Int) {
        let graph = neighbors(count: count)
        for node in graph.indices {
            #expect(graph[node].count <= 6)
            for peer in graph[node] { #expect(graph[peer].contains(node)) }
            var reached: Set<Int> = [node]
            for _ in 0..<hops where reached.count < count {
                for peer in reached { reached.formUnion(graph[peer]) }
            }
            #expect(reached.count == count)
        }
    }

    @Test func `of a changed table equal those of a new table`() throws {
        let rows = try (0..<40).map { try row($0) }
        let states: [Swim.State] = [.alive, .alive, .alive, .suspect, .dead, .left]
        Seeds.check(Seeds.first(32)) { seed in
            var (table, choices) = (MemberTable(), SeededChoices(seed: seed))
            table.add(rows[0])
            for step in 0..<300 {
                var next = rows[1 + choices.below(8 + Int(seed % 32))]
                next.state = states[choices.below(states.count)]
                if choices.below(10) == 0 {
                    table.removeAll { $0.record === next.record }
                } else if let slot = table.slot(of: next.record) {
                    table.change(slot) { $0.state = next.state }
                } else {
                    table.add(next)
                }
                var fresh = MemberTable()
                for known in table.rows { fresh.add(known) }
                let (cached, computed) = (table.neighbors(), fresh.neighbors())
                if cached != computed { return "step \(step): cached \(cached), computed \(computed)" }
            }
            return nil
        }
    }

    @Test func `are the only peers that an idle member sends to`() {
        var mesh = SimulatedMesh(count: 60, seed: 1)
        mesh.usesBytes = false
        var receivers = [Set<Int>](repeating: [], count: 60)
        mesh.onSend = { from, to in receivers[from].insert(to) }
        mesh.run(seconds: 70)
        #expect(receivers == neighbors(count: 60))
    }

    @Test func `are the only peers that idle holdings send to`() {
        var mesh = PlayedMesh(60)
        mesh.tell(1, .held([heldName(1)]))
        mesh.run(30)
        for node in 2..<60 { #expect(mesh.holders(heldName(1), at: node) == ["n1"]) }
        var receivers = [Set<Int>](repeating: [], count: 60)
        mesh.isCut = { from, to in
            receivers[from].insert(to)
            return false
        }
        mesh.run(12)
        #expect(receivers == neighbors(count: 60))
    }

    @Test(.tags(.slow)) func `detect all deaths when half of the mesh crashes`() {
        let graph = neighbors(count: 60)
        Seeds.check(Seeds.first(4)) { seed in
            var (mesh, choices) = (SimulatedMesh(count: 60, seed: seed), SeededChoices(seed: seed))
            mesh.usesBytes = false
            mesh.run(seconds: 5)
            // No survivor probes this node at first.
            let hidden = choices.below(60)
            var crashed = graph[hidden].union([hidden])
            while crashed.count < 30 { crashed.insert(choices.below(60)) }
            for node in crashed { mesh.kill(node) }
            let seconds = mesh.seconds(atMost: 300) { $0.agree() }
            guard mesh.falseDeaths.isEmpty else { return "declared dead: \(mesh.falseDeaths[0])" }
            return seconds == nil ? "the survivors do not agree" : nil
        }
    }
}
