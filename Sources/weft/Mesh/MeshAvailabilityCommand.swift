// `weft mesh availability`: what nodes say that they hold, as the node that answers heard it.
import ArgumentParser
import BuildDriver
import CommandSupport
import Digests
import Gossip
import MeshAccess
import MeshProtocol
import PKI
import Reports
import Stages

private struct AvailabilityRow: Encodable {
    let name: String
    let holds: Int
    /// It said to hold what it does not, again and again.
    let isLiar: Bool
}

struct MeshAvailabilityCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "availability", abstract: "Show which nodes have each stage, layer or blob.",
        discussion: """
            Nodes advertise their steps, layers and blobs by gossip; updates take a second or two. The output is one \
            node's view: a hint about where to fetch from first, not a guarantee.

            EXAMPLES
              weft mesh availability              number of items on each node
              weft mesh availability DIGEST       nodes with a stage, by digest or tag
              weft mesh availability sha256:5f2…  nodes with a layer (diff ID) or blob
            """)

    @Argument(help: ArgumentHelp("Stage digest or tag, or layer or blob digest.", valueName: "digest"))
    var digest: String?

    @OptionGroup var flags: MeshFlags

    func run() async throws {
        let isAll = digest == nil
        let answer = try await flags.ask { [digest] client, desk in
            let names =
                try digest.map {
                    try Self.names(
                        $0,
                        of: client.own.classes.flatMap {
                            StepScope(Tenant(client.own, through: client.own, in: $0).home).own
                        })
                } ?? []
            return try await desk.availability(AvailabilityQuery(names: names))
        }
        guard isAll else { return try show(answer.holders) }
        let rows = answer.rows.map { AvailabilityRow(name: $0.name, holds: $0.count, isLiar: $0.isLiar) }
        guard !flags.json else { return try flags.show(rows) }
        let table = rows.map {
            [$0.name, "\($0.holds)", $0.isLiar ? "deprioritized: advertised content it lacks" : ""]
        }
        Output.line(TextTable.lines([["NODE", "HOLDS", ""]] + table).joined(separator: "\n"))
    }

    private func show(_ holders: [Holders]) throws {
        var nodes: [String] = []
        for node in holders.flatMap(\.nodes) where !nodes.contains(node) { nodes.append(node) }
        guard !flags.json else { return try flags.show(["holders": nodes]) }
        Output.line(nodes.isEmpty ? "no node advertises it" : nodes.joined(separator: "\n"))
    }

    /// Nodes advertise a result under the partition that it was built for.
    private static func names(_ text: String, of partitions: [String]) throws -> [HeldDigest] {
        if let blob = BlobDigest(text) ?? BlobDigest(hex: text) {
            return [HeldDigest(layer: blob), HeldDigest(blob: blob)]
        }
        guard let step = StageDigest(String(text.prefix { $0 != "-" })) else {
            throw UsageError(
                "invalid digest \(text): expected 56 hex digits for a stage, or sha256: and 64 for a layer or blob")
        }
        return ([""] + partitions).map { HeldDigest(step: StepScope.key(of: step, $0)) }
    }
}
