// Decides which classes and login rules are in force on a node, from its config and the mesh's policy.
import MeshAccess
import PKI
package import Settings
package import SystemPackage

package struct NodePolicy: Sendable {
    /// The node's config, with the policy's keys in place of its own.
    package private(set) var settings: NodeSettings
    /// The newest that the node has, also if it ignores it.
    let signed: SignedPolicy?
    /// Nil while the config's own keys are in force.
    private(set) var applied: Policy?
    /// What `objection` last said. It can end while the policy stays, when a missing file is added.
    var lastObjection: String?
    var otherProblems: [String] = []

    /// Why the node does less than the policy says.
    var problems: [String] { [lastObjection].compactMap(\.self) + otherProblems }

    /// It fails closed: a node that can't read the policy keeps neither its classes nor its logins.
    init(_ config: NodeSettings, _ signed: SignedPolicy?) {
        self.signed = signed
        settings = config
        guard let signed, let yaml = signed.yaml, config.policyMode != .ignored else {
            if config.policyMode == .required { otherProblems = ["it takes no work until the mesh has a policy"] }
            return
        }
        var policy = Policy.closed
        do { policy = try SettingsFile.policy(yaml, at: signed.source) } catch {
            otherProblems.append("it takes no work, since it cannot read the policy: \(error)")
        }
        applied = policy
        settings = config.applying(policy)
        guard let error = Self.objection(of: config, to: yaml, at: signed.source), policy != .closed else { return }
        lastObjection = "\(error)"
        if policy.login?.conflict(with: config, file: signed.source) != nil {
            settings = settings.withoutLogin
        }
    }

    /// What a node starts with. The first node also reads the copy in the CA's directory, which outlives its store.
    init(stored config: NodeSettings, _ authority: AuthorityCertificate) {
        let copy = config.tls?.enrollment.map { FilePath($0).appending(SignedPolicy.fileName) }
        let files = [Self.file(of: config), copy].compactMap(\.self).filter(CertificateFiles.exists)
        let valid = files.compactMap { (try? CertificateFiles.read($0)).flatMap { SignedPolicy($0, by: authority) } }
        self.init(config, valid.max { $0.version < $1.version })
        // The config may allow more than the lost policy did.
        guard signed == nil, let file = files.first, config.policyMode != .ignored else { return }
        applied = .closed
        settings = config.applying(.closed)
        otherProblems = [
            "it takes no work, since \(file) is damaged or of another CA: run `weft mesh policy apply` or `reset`"
        ]
    }

    /// For a node that is not running.
    package init(stored config: NodeSettings) throws {
        guard let tls = config.tls else {
            self.init(config, nil)
            return
        }
        self.init(stored: config, try AuthorityCertificate(file: FilePath(tls.authority)))
    }

    mutating func save() {
        guard let signed, (try? CertificateFiles.read(Self.file(of: settings))) != signed.text else { return }
        do {
            try CertificateFiles.write(signed.text, to: Self.file(of: settings), isSecret: true, replaces: true)
        } catch {
            otherProblems.append("it cannot save the policy for its next start: \(error)")
        }
    }

    /// Why a node with this config could not enforce all of a policy.
    static func objection(of config: NodeSettings, to yaml: String, at source: String) -> SettingsError? {
        guard config.policyMode != .ignored else { return nil }
        do {
            let policy = try SettingsFile.policy(yaml, at: source, checksFiles: config.tls?.authorityKey != nil)
            return policy.login?.conflict(with: config, file: source)
        } catch { return error }
    }

    package static func file(of config: NodeSettings) -> FilePath {
        FilePath(config.store).appending(SignedPolicy.fileName)
    }
}
