// Runs `VoterGrowth` on the first node: it looks at the voters and candidates, and makes the change that is due.
import CommandSupport
import Gossip
import LedgerRPC
import Linux
package import Logging
package import MeshProtocol
package import NodeState

package struct VoterGrower: Sendable {
    /// Asks the node of that name, which may be this one.
    package typealias Asking = @Sendable (String, LedgerQuery) async throws -> LedgerAnswer

    private static let interval = Duration.seconds(1)

    private let directory: EnrollmentDirectory
    private let view: MeshView
    private let ask: Asking
    private let logger: Logger

    package init(_ directory: EnrollmentDirectory, _ view: MeshView, _ logger: Logger, ask: @escaping Asking) {
        self.directory = directory
        self.view = view
        self.ask = ask
        self.logger = logger
    }

    /// Peer addresses of nodes that joined.
    package var seeds: [String] { (try? directory.read().seeds) ?? [] }

    /// Until the task is cancelled. Every step can be repeated, so a restart continues where it stopped.
    package func run() async {
        var lastProblem = ""
        while (try? await Task.sleep(for: Self.interval)) != nil {
            do {
                try await step()
                lastProblem = ""
            } catch {
                // etcd refuses a change for some seconds after the previous one.
                if lastProblem != "\(error)" { logger.info("cannot add a voter yet", metadata: ["reason": "\(error)"]) }
                lastProblem = "\(error)"
            }
        }
    }

    private func step() async throws {
        let growth = try directory.read().growth
        guard !growth.candidates.isEmpty || growth.target != nil else { return }
        let members = await members()
        var found: [String: VoterStatus] = [:]
        for row in view.rows where row.state == .alive && !row.card.isDraining {
            if growth.candidates.contains(row.name.text) { found[row.name.text] = await status(of: row.name.text) }
        }
        let statuses = found
        var trial = growth
        guard trial.step(members: members, statuses: statuses) != nil || trial != growth else { return }
        switch try await update({ $0.step(members: members, statuses: statuses) }) {
        case .admit(let name):
            guard let leader = members.first(where: { $0.status?.word == "leader" }), let url = statuses[name]?.url
            else { return }
            let status = try await require(.admit(url: url), of: leader.name)
            logger.notice("adding a voter to the ledger", metadata: ["voter": "\(name)"])
            try await start(name, url, among: status.members)
        case .start(let name): try await start(name, statuses[name]?.url, among: members.compactMap(\.member))
        case nil: break
        }
    }

    private func start(_ name: String, _ url: String?, among members: [LedgerMember]) async throws {
        _ = try await require(.join(VoterAssignment(members: members.filter { $0.url != url }, files: nil)), of: name)
        try await update { $0.candidates.removeAll { $0 == name } }
    }

    private func update<Value: Sendable>(_ change: @escaping @Sendable (inout VoterGrowth) -> Value) async throws
        -> Value
    {
        try await onOwnThread { [directory] _ in try directory.update { change(&$0.growth) } }
    }

    /// As the leader has them; empty without one.
    private func members() async -> [VoterRoll.Row] {
        var statuses: [String: VoterStatus] = [:]
        for row in view.rows where row.card.isVoter && row.state == .alive {
            statuses[row.name.text] = await status(of: row.name.text)
        }
        let members = statuses.values.first { $0.word == "leader" }?.members ?? []
        return members.map { VoterRoll.Row(name: $0.name, member: $0, status: statuses[$0.name]) }
    }

    private func status(of name: String) async -> VoterStatus? { try? await require(.status, of: name) }

    private func require(_ question: LedgerQuery.Question, of name: String) async throws -> VoterStatus {
        switch try await ask(name, LedgerQuery(question)) {
        case .status(let status): return status
        case .failed(let failure): throw UsageError("\(name): \(failure.words.joined(separator: ": "))")
        default: throw UsageError("unexpected response from \(name)")
        }
    }
}
