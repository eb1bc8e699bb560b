// Explains why no node of a mesh works for a client.

/// `MeshOutage` is the reason that a client shows. There is none while any node accepts its work.
package enum MeshOutage: Hashable, Sendable {
    /// Nodes reject the client's certificate, for this reason.
    case rejected(String)
    /// The nodes that answer have another protocol.
    case incompatible([IncompatibleHost])
    /// A line for each address of the config.
    case unreachable([String])
    /// No node that answers has the class in its config; they have `known`.
    case unknownClass(String, known: [String])
    /// A line for each node.
    case noCapacity([String])

    /// `Node` describes a node that answers.
    package struct Node: Sendable {
        let name: String
        /// Nil when it accepts the client's work.
        let refusal: String?
        /// Empty for a node that builds every class.
        let classes: [String]

        package init(name: String, refusal: String?, classes: [String]) {
            self.name = name
            self.refusal = refusal
            self.classes = classes
        }
    }

    /// Nil when one of `nodes` accepts work. `failures` are of the addresses that do not answer.
    package init?(nodes: [Node], failures: [(address: PeerAddress, error: any Error)], buildClass: String) {
        let lines = failures.map { "\($0.address): \($0.error)" }
        if nodes.isEmpty {
            self = Self.rejection(in: failures.map(\.error)) ?? .unreachable(lines)
        } else if nodes.contains(where: { $0.refusal == nil }) {
            return nil
        } else if nodes.allSatisfy({ !$0.classes.isEmpty && !$0.classes.contains(buildClass) }) {
            self = .unknownClass(buildClass, known: Set(nodes.flatMap(\.classes)).sorted())
        } else {
            self = .noCapacity(nodes.map { "\($0.name): \($0.refusal ?? "")" }.sorted() + lines)
        }
    }

    /// Returns all nodes of another protocol, or else the first reason for which a node rejected this host's certificate.
    package static func rejection(in failures: [any Error]) -> MeshOutage? {
        let rejections = failures.compactMap { ($0 as? TransientNodeError)?.rejection }
        let nodes = rejections.flatMap { if case .incompatible(let nodes) = $0 { nodes } else { [IncompatibleHost]() } }
        return nodes.isEmpty ? rejections.first : .incompatible(Set(nodes).sorted { $0.name < $1.name })
    }

    /// Whether waiting does not help.
    package var isRejection: Bool {
        switch self {
        case .rejected, .incompatible: true
        case .unreachable, .unknownClass, .noCapacity: false
        }
    }

    /// Equal for outages that differ only in what single nodes say.
    package var summary: String {
        switch self {
        case .rejected(let reason): "the mesh rejects this client's certificate (\(reason))"
        case .incompatible: "weft versions differ"
        case .unreachable: "no mesh node is reachable"
        case .unknownClass(let name, _): "no reachable mesh node has the class `\(name)`"
        case .noCapacity: "no mesh node accepts work"
        }
    }

    /// Indented lines, each after a line break.
    package var details: String {
        let lines =
            switch self {
            case .rejected: ["ask the mesh's administrator to lift the revocation or to issue another certificate"]
            case .incompatible(let nodes):
                ["this host has \(MeshVersion.current)"] + nodes.map(\.description) + [
                    "install \(IncompatibleHost.advice)"
                ]
            case .unreachable(let lines), .noCapacity(let lines): lines
            case .unknownClass(let name, let known):
                [
                    "the nodes have: \(known.joined(separator: ", "))",
                    "add `\(name)` to `classes` in the mesh's policy or their configs, or use a certificate and a `class` of one of those",
                ]
            }
        return lines.map { "\n  " + $0 }.joined()
    }
}
