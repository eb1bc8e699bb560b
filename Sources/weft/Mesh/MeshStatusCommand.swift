// `weft mesh status`: the nodes with their state and load, and the hosts that have another version.
import ArgumentParser
import CommandSupport
import MeshAccess
import MeshProtocol
import NodeState
import PeerConnections
import Reports
import Tasks
import VoterSupervisor

struct MeshStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "status", abstract: "Show node status and load.")

    @OptionGroup var flags: MeshFlags

    /// Nodes that are asked at the same time.
    private static let asksMax = 32

    func run() async throws {
        let (rows, incompatible) = try await flags.ask { client, desk in
            try await Self.survey(try await desk.members().rows, client)
        }
        defer { Self.warn(of: incompatible) }
        if rows.contains(where: \.ledgerShort) { Failure.note("Warning: " + LowLedgerSpace.warning) }
        guard !flags.json else { return try flags.show(rows) }
        let table = rows.map { row in
            [
                row.name, row.summary, "\(row.running)/\(row.slots)",
                "\(row.waiting)",
                row.ledger, row.address, row.registry, row.zone, row.version,
                row.protocolVersion == 0 ? "" : "\(row.protocolVersion)", row.platform,
                row.emulatedPlatforms.map { $0.trimmingPrefix("linux/") }.joined(separator: ","),
            ]
        }
        let heads = [
            "NODE", "STATE", "RUNNING", "WAITING", "LEDGER", "PEERS", "REGISTRY", "ZONE", "VERSION", "PROTOCOL",
            "PLATFORM", "EMULATES",
        ]
        Output.line(TextTable.lines([heads] + table).joined(separator: "\n"))
        for row in rows where !row.fault.isEmpty { Failure.note("Warning: \(row.name) is unhealthy: \(row.fault)") }
        for row in rows where !row.unenforced.isEmpty {
            Failure.note("Note: \(row.name) cannot limit \(row.unenforced.joined(separator: " and ")).")
        }
    }

    private static func warn(of hosts: [IncompatibleHost]) {
        guard !hosts.isEmpty else { return }
        let lines = hosts.map { "\n  " + HarmlessText.title($0.description) }.joined()
        Failure.note(
            "Warning: weft versions differ. This host has \(MeshVersion.current), and these were refused lately:\(lines)\n"
                + "Install \(IncompatibleHost.advice).")
    }

    private static func survey(
        _ members: [MemberRow], _ client: MeshClient
    ) async throws -> ([NodeStatus], [IncompatibleHost]) {
        let answers = try await mapBounded(members, atOnce: asksMax) { await ask($0, client) }
        let answering = Set(answers.map(\.row).filter { $0.protocolVersion != 0 }.map(\.name))
        // A node that answers has been upgraded since it was refused.
        let hosts = Set(answers.flatMap(\.incompatible) + client.links.incompatible.all)
            .filter { $0.role != .node || !answering.contains($0.name) }.sorted { "\($0)" < "\($1)" }
        var rows = answers.map(\.row)
        for node in hosts where node.role == .node {
            rows.removeAll { $0.name == node.name }
            rows.append(NodeStatus(node, members.first { $0.name == node.name }))
        }
        return (rows, hosts)
    }

    private static func ask(
        _ member: MemberRow, _ client: MeshClient
    ) async -> (row: NodeStatus, incompatible: [IncompatibleHost]) {
        guard let address = NodePlace(member)?.address, let card = await client.card(at: address) else {
            return (NodeStatus(member, nil), [])
        }
        async let hosts = try? IncompatibleHosts.known(
            to: address, over: client.links, within: MeshClient.answerTimeMax)
        let voter = card.ledger.isEmpty ? nil : await client.voterStatus(at: address)
        return (NodeStatus(member, card, isLedgerShort: voter?.isShort ?? false), await hosts ?? [])
    }
}
