// Decides which classes and login rules are in force on a node, from its config and the mesh's policy.
import MeshAccess
import PKI
package import Settings
package import SystemPackage

package struct NodePolicy: Sendable {
    /// The node's config, with the policy's keys in place of its own.
    package private(set) var settings: NodeSettings
    /// Nil while the config's own keys are in force.
    private(set) var applied: Policy?
    /// Why the node does less than the policy says.
    var problems: [String] = []

    /// It fails closed: a node that can't read the policy keeps neither its classes nor its logins.
    init(_ config: NodeSettings, _ signed: SignedPolicy?) {
        settings = config
        guard let signed, let yaml = signed.yaml, config.policyMode != .ignored else {
            if config.policyMode == .required { problems = ["it takes no work until the mesh has a policy"] }
            return
        }
        var policy = Policy.closed
        do { policy = try SettingsFile.policy(yaml, at: signed.source) } catch {
            problems.append("it takes no work, since it cannot read the policy: \(error)")
        }
        applied = policy
        settings = config.applying(policy)
        guard let error = Self.objection(of: config, to: yaml, at: signed.source), policy != .closed else { return }
        problems.append("\(error)")
        if policy.login?.ambiguity(among: config.principals, file: signed.source) != nil {
            settings = settings.withoutLogin
        }
    }

    /// What a node that is not running would start with.
    package init(stored config: NodeSettings) throws {
        guard let tls = config.tls else {
            self.init(config, nil)
            return
        }
        self.init(config, Self.stored(config, try AuthorityCertificate(file: FilePath(tls.authority))))
    }

    mutating func save(_ signed: SignedPolicy) {
        do {
            try CertificateFiles.write(signed.text, to: Self.file(of: settings), isSecret: true, replaces: true)
        } catch {
            problems.append("it cannot save the policy for its next start: \(error)")
        }
    }

    /// Why a node with this config could not enforce all of a policy.
    static func objection(of config: NodeSettings, to yaml: String, at source: String) -> SettingsError? {
        guard config.policyMode != .ignored else { return nil }
        do {
            let policy = try SettingsFile.policy(yaml, at: source, checksFiles: config.tls?.authorityKey != nil)
            return policy.login?.ambiguity(among: config.principals, file: source)
        } catch { return error }
    }

    package static func file(of config: NodeSettings) -> FilePath {
        FilePath(config.store).appending(SignedPolicy.fileName)
    }

    /// The first node also reads the copy in the CA's directory, which outlives its store.
    static func stored(_ config: NodeSettings, _ authority: AuthorityCertificate) -> SignedPolicy? {
        let copy = config.tls?.enrollment.map { FilePath($0).appending(SignedPolicy.fileName) }
        return [file(of: config), copy].compactMap { path in
            path.flatMap { try? CertificateFiles.readIfPresent($0) }.flatMap { SignedPolicy($0, by: authority) }
        }.max { $0.version < $1.version }
    }
}
