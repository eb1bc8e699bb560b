// What all members of a mesh say about their policy, and how a new one differs from that.
import CommandSupport
import PKI
import Reports
import Settings

package struct PolicySurvey: Sendable {
    package enum State: String, Encodable, Sendable {
        /// The mesh's newest policy is in force.
        case current
        /// The mesh has no policy, so the node's config is in force.
        case config
        /// `policy: ignored`
        case ignored
        /// It has not received the newest policy yet.
        case stale
        /// It does not let this client read the policy.
        case refused
        case unreachable
    }

    package struct Row: Encodable, Sendable {
        package let name: String
        package let address: String
        package let state: State
        package let acceptsLogins: Bool
        package let problems: [String]
    }

    package struct Difference: Encodable, Sendable {
        package let nodes: [String]
        package let lines: [String]
    }

    struct Node: Sendable {
        let name: String
        let address: String
        let answer: Result<PolicyStatus, any Error>

        var status: PolicyStatus? { try? answer.get() }

        /// A node that refuses the check would still get the policy from its peers.
        var objection: String? {
            if case .failure(let refusal as PolicyExchange.Refusal) = answer {
                refusal.description
            } else {
                status?.objection
            }
        }
    }

    let nodes: [Node]
    let newest: SignedPolicy?

    init(_ nodes: [Node], _ authority: AuthorityCertificate) {
        self.nodes = nodes.sorted { $0.name < $1.name }
        newest = Set(nodes.compactMap { $0.status?.signed }).compactMap { SignedPolicy($0, by: authority) }
            .max { $0.version < $1.version }
    }

    /// The file that was applied and when; nil while the mesh has no policy.
    package var origin: (source: String, applied: String)? {
        guard let newest, newest.yaml != nil else { return nil }
        return (HarmlessText.title(newest.source), Clock.text(newest.version.number))
    }

    package var rows: [Row] {
        nodes.map { node in
            var problems = node.status?.problems ?? []
            if case .failure(let error) = node.answer { problems = ["\(error)"] }
            return Row(
                name: node.name, address: node.address, state: state(of: node),
                acceptsLogins: node.status?.acceptsLogins ?? false, problems: problems.map(HarmlessText.title))
        }
    }

    private func state(of node: Node) -> State {
        switch node.answer {
        case .failure(is PolicyExchange.Refusal): .refused
        case .failure: .unreachable
        case .success(let status) where status.mode == .ignored: .ignored
        case .success(let status) where status.signed != newest?.text: .stale
        case .success: origin == nil ? .config : .current
        }
    }

    /// The mesh's policy as it was written. Without one: the keys in the config of a node, preferably one that accepts logins.
    package func text() -> (yaml: String, source: String, isShared: Bool) {
        if let newest, let yaml = newest.yaml { return (yaml, newest.source, true) }
        let known = nodes.filter { $0.status != nil }
        let node = known.first { $0.status?.acceptsLogins == true } ?? known.first
        return (Self.harmless(node?.status?.text ?? ""), "the config of \(node?.name ?? "")", false)
    }

    /// Nodes with the same changes share an entry; those without any have none.
    package func differences(to draft: PolicyDraft) throws -> [Difference] {
        let wanted = PolicyText.of(try draft.policy())
        let affected = nodes.filter { $0.status.map { $0.mode != .ignored } ?? false }
        return Dictionary(grouping: affected) { $0.status?.text ?? "" }.compactMap { text, nodes in
            let lines = PolicyText.difference(from: Self.harmless(text), to: wanted)
            return lines.isEmpty ? nil : Difference(nodes: nodes.map(\.name), lines: lines)
        }.sorted { $0.nodes[0] < $1.nodes[0] }
    }

    /// Throws if a node could not enforce the draft that it was asked about.
    package func requireConsent() throws {
        let objections = nodes.compactMap { node in
            node.objection.map { "\n  \(node.name): \(HarmlessText.title($0))" }
        }
        guard objections.isEmpty else {
            throw UsageError("nothing was applied, since nodes object:" + objections.joined())
        }
    }

    /// `PolicyText` writes only printable ASCII, so this changes nothing that an honest node has sent.
    private static func harmless(_ text: String) -> String {
        String(decoding: text.utf8.filter { (0x20...0x7E).contains($0) || $0 == UInt8(ascii: "\n") }, as: UTF8.self)
    }
}
