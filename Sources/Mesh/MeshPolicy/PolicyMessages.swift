// The JSON of `PeerPath.policyStatus`.
import CommandSupport
import FoundationEssentials
import MeshAccess
import Settings

/// A policy that is not signed yet.
package struct PolicyDraft: Codable, Sendable {
    let yaml: String
    /// An absolute path, or the name of a Secret.
    let source: String

    /// Throws its first mistake, or all its rules that can never match or are unsafe.
    package init(_ yaml: String, source: String) throws {
        self.yaml = yaml
        self.source = source
        let faults = try policy().login.map { $0.deadRules + $0.unsafeRules } ?? []
        guard faults.isEmpty else { throw UsageError(faults.map(\.description).joined(separator: "\n")) }
    }

    package init(file: String) throws {
        try self.init(try SettingsFile.text(file), source: URL(filePath: file).standardized.path)
    }

    func policy() throws(SettingsError) -> Policy { try SettingsFile.policy(yaml, at: source) }
}

struct PolicyQuery: Codable {
    let draft: PolicyDraft?
}

struct PolicyStatus: Codable {
    /// The newest policy that the node has, also if it ignores it.
    let signed: String?
    let mode: Policy.Mode
    /// What is in force, as `PolicyText` spells it.
    let text: String
    let acceptsLogins: Bool
    let problems: [String]
    /// Why the node could not enforce the query's draft.
    let objection: String?
}
