// Prints what `weft mesh policy` has found.
import CommandSupport
import MeshPolicy
import Reports

struct PolicyReport: Encodable, Sendable {
    /// Both are nil while the mesh has no policy.
    private let source: String?
    private let applied: String?
    private let nodes: [PolicySurvey.Row]
    /// What jobs need for a login; nil where no node accepts one.
    private let variables: [String: String]?
    private let differences: [PolicySurvey.Difference]?

    /// - Parameter authority: the fingerprint of the mesh's CA.
    init(_ survey: PolicySurvey, authority: String, differences: [PolicySurvey.Difference]? = nil) {
        source = survey.origin?.source
        applied = survey.origin?.applied
        nodes = survey.rows
        let addresses = nodes.filter(\.acceptsLogins).map(\.address).joined(separator: ",")
        variables = addresses.isEmpty ? nil : ["WEFT_MESH_JOIN": addresses, "WEFT_MESH_CA": authority]
        self.differences = differences
    }

    /// An unreachable node does not count: its peers give it the policy when it returns.
    var isEnforced: Bool {
        nodes.allSatisfy {
            $0.state == .unreachable || [.current, .config, .ignored].contains($0.state) && $0.problems.isEmpty
        }
    }

    static func print(_ differences: [PolicySurvey.Difference]) {
        if differences.isEmpty { Output.line("No class or rule changes.") }
        for difference in differences {
            Output.line("On \(difference.nodes.joined(separator: ", ")):")
            (difference.lines + [""]).forEach(Output.line)
        }
    }

    func printTable() {
        Output.line(source.map { "The policy is \($0), applied at \(applied ?? "")." } ?? "The mesh has no policy.")
        let rows = nodes.map { [$0.name, $0.state.rawValue, $0.acceptsLogins ? "yes" : ""] }
        TextTable.lines([["NODE", "POLICY", "LOGINS"]] + rows).forEach(Output.line)
        printVariables()
        warn()
    }

    func printOutcome() {
        let names = nodes.filter { $0.state == .current }.map(\.name)
        Output.line("The policy is in force on \(names.isEmpty ? "no node" : names.joined(separator: ", ")).")
        for node in nodes where node.state == .ignored {
            Output.line("\(node.name) keeps its config: `policy: ignored`.")
        }
        printVariables()
    }

    private func printVariables() {
        guard let variables else { return }
        Output.line("Jobs log in with:")
        for (name, value) in variables.sorted(by: >) { Output.line("  \(name)=\(value)") }
    }

    func warn() {
        for node in nodes {
            let texts =
                switch node.state {
                case .unreachable: node.problems.map { "it did not answer (\($0)), and gets the policy from its peers" }
                case .stale: ["it has an older policy, and gets the newest from its peers"] + node.problems
                case .current, .config, .ignored, .refused: node.problems
                }
            for text in texts { Failure.note("Warning: \(node.name): \(text)") }
        }
    }
}

extension PolicyMatch {
    var lines: [String] {
        let tried = rules.flatMap { rule in
            let verdict = rule.mismatches.isEmpty ? "matches" : rule.mismatches.joined(separator: " and ")
            return ["  rule \(rule.number), line \(rule.line): \(rule.text)", "    \(verdict)"]
        }
        let grant = [("class", self.class), ("scope", scope), ("name", name)].compactMap { key, value in
            value.map { "\(key) \($0)" }
        }
        return ["\(issuer): " + (grant.isEmpty ? "no rule matches" : grant.joined(separator: ", "))] + tried
    }
}
