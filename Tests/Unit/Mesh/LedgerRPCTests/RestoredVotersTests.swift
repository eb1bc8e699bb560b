// Which nodes become the voters of a restored ledger.
import LedgerRPC
import MeshProtocol
import Testing

@Suite struct `A restored ledger` {
    /// A letter per node: a voter that lost its data, a candidate, or one that was removed.
    @Test(arguments: [
        ("lcc", "012"), ("lc", "0"), ("cll", "120"), ("ll", "01"), ("lllrr", "012"), ("lcccccc", "01234"), ("cc", "0"),
        ("r", ""),
    ])
    func `keeps its voters, and fills up to an odd number`(nodes: String, expected: String) {
        let rows = nodes.enumerated().map { index, kind in
            var status = VoterStatus()
            status.word = kind == "l" ? "lost" : ""
            status.hasFiles = true
            status.isCandidate = kind == "c"
            return VoterRoll.Row(name: "\(index)", member: nil, status: status)
        }
        #expect(VoterRoll(rows).successors.map(\.name).joined() == expected)
    }
}
