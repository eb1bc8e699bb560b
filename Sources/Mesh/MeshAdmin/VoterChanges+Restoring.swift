// Voters that all lost their data begin a new ledger together.
import CommandSupport
import LedgerRPC
import Ledgers
import MeshProtocol

extension VoterChanges {
    /// Does nothing where they began by themselves: on new disks they do, as their configs say.
    ///
    /// - Parameter discards: those that have data and no majority begin anew, too.
    package func beginAnew(discards: Bool) async throws {
        let voters = VoterRoll(try await rows(of: nodes.map(\.name))).successors
        let found = voters.filter { $0.status?.isPart == true }
        if let well = found.first(where: { $0.status?.agrees == true }) {
            guard well.status?.word == "not made" else {
                throw UsageError(
                    "the ledger still exists: \(well.name) is a healthy voter. Use `weft mesh voter replace` for a "
                        + "voter that lost its data")
            }
            return
        }
        let lost = found.filter { $0.status?.word == "lost" }
        let others = found.filter { $0.status?.word != "lost" }
        guard !lost.isEmpty || discards || found.isEmpty && !voters.isEmpty else { return }
        guard !voters.isEmpty else {
            throw UsageError("no running node has a ledger certificate: start the former voters, or join a new one")
        }
        let silent = try await roll().rows.filter { $0.status == nil }
        let doubtful = Set((others + silent).map(\.name)).sorted()
        guard doubtful.isEmpty || discards else {
            throw UsageError(
                "\(doubtful.joined(separator: ", ")) may still have the ledger's data: start the other voters, and use "
                    + "`weft mesh voter replace` for those that lost it. If they can never form a quorum again, pass "
                    + "--discard to reset all voters")
        }
        let members = voters.map { row in
            LedgerMember(name: row.name, id: 0, url: row.status?.url ?? "", isLearner: false, isStarted: false)
        }
        let token = "weft-ledger-" + EpochKey.draw()
        for row in voters { try await order(VoterAssignment(members: members, files: nil, token: token), to: row.name) }
        Failure.note("starting a new ledger on \(voters.map(\.name).joined(separator: ", "))")
    }

    /// For the last voters to catch up: a majority was enough for the restore.
    private static let catchUpTime = Duration.seconds(10)

    /// The voters of the restored ledger, and what to run for those that it lacks. Nothing for an external etcd.
    package func reportAfterRestore() async throws -> [String] {
        let deadline = ContinuousClock.now + Self.catchUpTime
        let all = try await rows(of: nodes.map(\.name))
        guard all.contains(where: { $0.status?.url.isEmpty == false }) else { return [] }
        var roll = try await roll()
        while roll.rows.contains(where: { $0.status?.agrees == false }), .now < deadline {
            try await Task.sleep(for: Self.pause)
            roll = try await self.roll()
        }
        let spares = all.filter { $0.status?.hasFiles == true && roll[$0.name] == nil }.map(\.name)
        return ["the ledger's voters: \(roll.names.joined(separator: ", "))"] + roll.adviceAfterRestore(spares: spares)
    }
}

extension VoterStatus {
    /// The node is a voter, or was one until it lost its data.
    fileprivate var isPart: Bool { !word.isEmpty }
}
