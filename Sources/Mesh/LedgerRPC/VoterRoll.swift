// Checks whether a voter can be added or removed without losing quorum.
package import MeshProtocol

/// The roll is a snapshot of the ledger's voters and their health. Its checks make no RPC, so they are only as recent
/// as the snapshot.
package struct VoterRoll: Hashable, Sendable {
    package struct Row: Hashable, Sendable {
        /// The node's name.
        package let name: String
        /// Nil for one that is named only by configs.
        package let member: LedgerMember?
        /// Nil when the node did not answer.
        package let status: VoterStatus?

        package init(name: String, member: LedgerMember?, status: VoterStatus?) {
            self.name = name
            self.member = member
            self.status = status
        }

        var agrees: Bool { status?.agrees ?? false }
        var hasVote: Bool { member.map { !$0.isLearner } ?? false }
    }

    package let rows: [Row]

    package init(_ rows: [Row]) { self.rows = rows }

    package subscript(name: String) -> Row? { rows.first { $0.name == name } }

    package var names: [String] { rows.map(\.name) }

    /// Returns why the voter must not be removed, or nil if the others keep quorum without it.
    package func refusal(toRemove name: String) -> String? {
        guard rows.contains(where: { $0.member != nil }) else {
            return "no ledger voter is reachable: \(names.joined(separator: ", "))"
        }
        guard let row = self[name], row.member != nil else {
            return "\(name) is not a ledger voter; the voters are \(names.joined(separator: ", "))"
        }
        guard row.hasVote else { return nil }
        let others = rows.filter { $0.hasVote && $0.name != name }
        guard !others.isEmpty else {
            return "\(name) is the only voter, and removing it would destroy the ledger: add another voter first"
        }
        let silent = others.filter { !$0.agrees }.map(\.name)
        let majority = others.count / 2 + 1
        guard others.count - silent.count < majority else { return nil }
        return
            "removing \(name) would lose quorum: \(majority) of the \(others.count) other voters are needed, "
            + "and \(silent.joined(separator: ", ")) \(silent.count == 1 ? "does" : "do") not respond. Bring the "
            + "failed voters back first"
    }

    /// Why no voter can be added, or nil if one can. etcd requires all voters to be healthy for that.
    package var refusalToAdd: String? {
        let silent = rows.filter { $0.hasVote && !$0.agrees }.map(\.name)
        guard let first = silent.first else { return nil }
        return
            "cannot add a voter while \(silent.joined(separator: ", ")) \(silent.count == 1 ? "does" : "do") "
            + "not respond: bring the failed voters back, or replace them: `weft mesh voter replace \(first) NODE`"
    }

    /// Among all nodes, the voters of a restored ledger. A voter that joined with a token forgets with its store that it was
    /// one, so candidates fill up to the size that the ledger would grow to.
    package var successors: [Row] {
        let known = rows.filter { $0.status?.word.isEmpty == false }
        let all = known + rows.filter { $0.status?.isCandidate == true }
        return Array(all.prefix(max(known.count, [5, 3, 1].first { $0 <= all.count } ?? 0)))
    }

    /// What to run after a restore, for a ledger that tolerates a failure.
    package func adviceAfterRestore(spares: [String]) -> [String] {
        let absent = rows.filter { !$0.agrees }.map {
            "\($0.name) does not vote: start its node and run `weft mesh voter replace \($0.name)`"
        }
        guard rows.count < 3 else { return absent + [advice].compactMap(\.self) }
        let commands = (spares + ["NODE"]).prefix(3 - rows.count).map { "`weft mesh voter add \($0)`" }
        return absent + [
            "the ledger needs three voters to survive the loss of one: start the other nodes and run "
                + commands.joined(separator: " and ")
        ]
    }

    /// A warning about an even number of voters, or nil.
    package var advice: String? {
        let count = rows.count { $0.hasVote }
        guard count > 0, count.isMultiple(of: 2) else { return nil }
        return "\(count) voters tolerate as many failures as \(count - 1) (\((count - 1) / 2)): add or remove one"
    }
}
