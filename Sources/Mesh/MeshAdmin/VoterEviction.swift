// Waits for the voters to remove those among them that were revoked, and says what to run where they can't.
import MeshProtocol
import NodeState
import PeerConnections
import Tasks

package struct VoterEviction: Sendable {
    package struct Outcome: Sendable {
        package var removed: [String] = []
        /// Revoked, and still members of etcd.
        package var pending: [String] = []
        /// The voters that are not revoked.
        var others: [String] = []

        package var advice: [String] {
            removed.map { name in
                "\(name) was removed from the ledger's voters, which are now \(others.joined(separator: ", ")). Add "
                    + "another with `weft mesh voter add NODE`, and close the voters' etcd port (`ledger.listen`) to its host."
            }
                + pending.map { name in
                    guard !others.isEmpty else {
                        return
                            "Warning: \(name) is still a voter, and publishing stops: no other voter is left. Repeat "
                            + "this command with --undo, run `weft mesh voter add NODE`, and revoke it again."
                    }
                    return "Warning: \(name) is still a voter and receives the ledger's records. Make sure that "
                        + "\(others.joined(separator: ", ")) run, then run `weft mesh voter remove \(name)`."
                }
        }
    }

    /// etcd removes a running member only when the others have been connected for 5 s, and an election may follow.
    private static let timeout = Duration.seconds(15)
    private static let interval = Duration.milliseconds(300)
    private static let callsMax = 64

    private let links: PeerLinks
    private let nodes: [String: PeerAddress]
    private let before: [String]

    /// Reads the voters before the revocation: afterwards a revoked node is not asked.
    init(_ links: PeerLinks, nodes: [String: PeerAddress]) async {
        self.links = links
        self.nodes = nodes
        before = Self.voters(await Self.statuses(links, Array(nodes.values))) ?? []
    }

    func outcome(isRevoked: (String) -> Bool) async throws -> Outcome {
        let revoked = before.filter(isRevoked)
        var outcome = Outcome(pending: revoked, others: before.filter { !revoked.contains($0) })
        let addresses = outcome.others.compactMap { nodes[$0] }
        let deadline = ContinuousClock.now + Self.timeout
        while !revoked.isEmpty, !addresses.isEmpty, .now < deadline {
            try await Task.sleep(for: Self.interval)
            let statuses = await Self.statuses(links, addresses)
            guard let voters = Self.voters(statuses) else { continue }
            outcome.pending = revoked.filter(voters.contains)
            outcome.removed = revoked.filter { !voters.contains($0) }
            // The next command may add a voter, which is refused during an election.
            let hasLeader = statuses.allSatisfy(\.agrees) && statuses.contains { $0.word == "leader" }
            if outcome.pending.isEmpty, hasLeader { break }
        }
        return outcome
    }

    /// Of the voters that answer. The members of an external etcd are not nodes.
    private static func statuses(_ links: PeerLinks, _ nodes: [PeerAddress]) async -> [VoterStatus] {
        let answers = try? await mapBounded(nodes, atOnce: callsMax) { address -> [VoterStatus] in
            guard case .status(let status)? = try? await links.node(at: address).desk.ledger(LedgerQuery(.status)),
                !status.url.isEmpty, !status.members.isEmpty
            else { return [] }
            return [status]
        }
        return Array((answers ?? []).joined())
    }

    private static func voters(_ statuses: [VoterStatus]) -> [String]? {
        (statuses.first(where: \.agrees) ?? statuses.first)?.members.map(\.name).filter { !$0.isEmpty }.sorted()
    }
}
