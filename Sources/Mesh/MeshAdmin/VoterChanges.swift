// How an administrator's command sees the voters and changes them: each step may be done again, so a command that was cut
// short is simply repeated.
import CommandSupport
package import LedgerRPC
import Ledgers
package import MeshAccess
package import MeshProtocol
import NodeState
import PKI
import PeerConnections
import Settings
import Tasks

package struct VoterChanges {
    private let client: MeshClient
    private let voters: LedgerVoters
    package let nodes: [MemberRow]
    /// For all that one command waits for.
    private let limit: Duration
    private let start = ContinuousClock.now

    static let pause = Duration.milliseconds(300)
    /// Nodes that are asked at the same time.
    private static let asksMax = 16

    package init(_ client: MeshClient, _ desk: NodeService, limit: Duration) async throws {
        self.client = client
        self.limit = limit
        nodes = try await desk.members().rows
        voters = LedgerVoters(client.links, join: client.join)
        guard try await voters.find() == .voters else {
            throw UsageError(
                "this mesh has no ledger: list its initial voters under `ledger.voters` in every node's config")
        }
    }

    // MARK: Looking

    /// The cluster's members are the truth; while none answers, those that are said to be voters.
    package func roll() async throws -> VoterRoll {
        let said = try await voters.list()
        let found = try await rows(of: said.map(\.name))
        let all = found.compactMap(\.status)
        guard let members = (all.first(where: \.agrees) ?? all.first { !$0.members.isEmpty })?.members else {
            return VoterRoll(found)
        }
        let names = members.map { member in
            member.name.isEmpty ? nodes.first { Self.isOn($0, member) }?.name ?? member.url : member.name
        }
        let others = try await rows(of: names.filter { name in !found.contains { $0.name == name } })
        return VoterRoll(
            zip(names, members).map { name, member in
                VoterRoll.Row(name: name, member: member, status: (found + others).first { $0.name == name }?.status)
            }.sorted { $0.name < $1.name })
    }

    /// A member that was never started has no name.
    private static func isOn(_ node: MemberRow, _ member: LedgerMember) -> Bool {
        guard let host = PeerAddress(node.peerAddress)?.host else { return false }
        return Endpoint(String(member.url.drop { $0 != "/" }.dropFirst(2)))?.host == host
    }

    package func rows(of names: [String]) async throws -> [VoterRoll.Row] {
        try await mapBounded(names, atOnce: Self.asksMax) { name in
            VoterRoll.Row(name: name, member: nil, status: await status(of: name))
        }
    }

    /// Nil when the node does not answer.
    private func status(of name: String) async -> VoterStatus? {
        guard let node = nodes.first(where: { $0.name == name }), node.state == .alive || node.state == .suspect,
            let address = PeerAddress(node.peerAddress)
        else { return nil }
        return await client.voterStatus(at: address)
    }

    // MARK: Changing

    package func add(_ name: String, _ authority: AuthorityDirectory) async throws {
        if let refusal = try await roll().refusalToAdd { throw UsageError(refusal) }
        try await takeIn(name, authority)
    }

    private func takeIn(_ name: String, _ authority: AuthorityDirectory) async throws {
        let status = try await candidate(name, authority)
        let files = status.hasFiles ? nil : try Self.issue(name, status.url, authority)
        let members = try await ask(.admit(url: status.url)).members
        // Who took part once has data that must stay.
        if members.first(where: { $0.url == status.url })?.isStarted != true {
            let others = members.filter { $0.url != status.url }
            try await order(VoterAssignment(members: others, files: files), to: name)
        }
        try await wait("\(name) is syncing the ledger") { await self.status(of: name)?.agrees == true }
    }

    /// A node that can become a voter.
    private func candidate(_ name: String, _ authority: AuthorityDirectory) async throws -> VoterStatus {
        guard let status = await status(of: name) else { throw silent(name) }
        guard !status.agrees else { throw UsageError("\(name) is already a voter") }
        if !status.hasFiles { _ = try Self.ledgerAuthority(authority, for: name) }
        return status
    }

    package func remove(_ name: String) async throws {
        let roll = try await roll()
        if let refusal = roll.refusal(toRemove: name) { throw UsageError(refusal) }
        guard let member = roll[name]?.member else { return }
        _ = try await ask(.dismiss(member.id))
    }

    /// - Parameter other: the node that takes its place; the same one where only its data is gone.
    package func replace(_ name: String, by other: String, _ authority: AuthorityDirectory) async throws {
        let roll = try await roll()
        if name == other, roll[name]?.status?.agrees == true {
            throw UsageError("\(name) is a healthy voter: there is nothing to replace")
        }
        // Before anything is changed.
        _ = try await candidate(other, authority)
        if roll[name] != nil { try await remove(name) }
        try await takeIn(other, authority)
    }

    private func silent(_ name: String) -> UsageError {
        let known = nodes.map(\.name)
        guard known.contains(name) else {
            return UsageError("the mesh has no node \(name); it has \(known.joined(separator: ", "))")
        }
        return UsageError("the node \(name) is unreachable: start it first, or choose another one")
    }

    func order(_ order: VoterAssignment, to name: String) async throws {
        guard let node = nodes.first(where: { $0.name == name }), let address = PeerAddress(node.peerAddress) else {
            throw silent(name)
        }
        let answer = try await client.links.node(at: address).desk.ledger(LedgerQuery(.join(order)))
        if case .failed(let failure) = answer { throw failure.error }
    }

    private func ask(_ question: LedgerQuery.Question) async throws -> VoterStatus {
        try await patiently { try await $0.administer(question) }
    }

    /// Asks any voter, until it is done: etcd changes nothing while a member is not well, or has just come.
    package func patiently<Value: Sendable>(_ ask: (LedgerVoters) async throws -> Value) async throws -> Value {
        try await voters.patiently(until: start + limit, pause: Self.pause, ask)
    }

    private func wait(_ what: String, until isDone: () async -> Bool) async throws {
        while await !isDone() {
            guard start.duration(to: .now) < limit else {
                throw UsageError(
                    "\(what), and is not ready after \(limit.components.seconds) s. This continues in the background: "
                        + "check its status with `weft mesh voter`")
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// A certificate of the ledger for a node that has none: its authority is where `weft ca init` ran.
    private static func issue(_ name: String, _ url: String, _ folder: AuthorityDirectory) throws -> VoterFiles {
        let authority = try ledgerAuthority(folder, for: name)
        guard let host = Endpoint(String(url.drop { $0 != "/" }.dropFirst(2)))?.host else {
            throw UsageError("\(name) advertises an invalid address: \(url)")
        }
        let subject = try CertificateSubject(name: name, role: .node, addresses: [try HostAddress(host)])
        _ = try folder.issueLedger(to: subject, by: authority)
        return try folder.ledgerFiles(of: name)
    }

    private static func ledgerAuthority(_ folder: AuthorityDirectory, for name: String) throws -> LedgerAuthority {
        guard let authority = try folder.ledgerAuthority() else {
            throw UsageError(
                "\(name) has no ledger certificate, and no CA was found in \(folder.path): run this where you ran "
                    + "`weft ca init`, or pass the CA directory with --dir")
        }
        return authority
    }
}
