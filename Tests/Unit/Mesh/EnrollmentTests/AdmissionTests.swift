// The name, class, address and config that a joining host gets.
import PKI
import Settings
import Testing

@testable import Enrollment

@Suite struct `A joining host` {
    private let rule = AdmissionRule(
        own: "a", holder: { ["a": .node, "b": .node, "b-2": .node, "ann": .client][$0] }, reserved: ["admin"],
        hosts: ["10.0.0.1": "a", "10.0.0.2": "b", "c.example.com": "c"])

    private func admit(
        _ role: JoinRole, _ name: String, isFixed: Bool = true, bound: String? = nil, at host: String = "10.0.0.9"
    ) throws -> CertificateSubject {
        try rule.subject(
            JoinGrant(role: role, buildClass: "ci", name: bound), name: name, isFixed: isFixed, host: HostAddress(host))
    }

    @Test func `gets the role and class of its token`() throws {
        #expect(try admit(.client, "bob") == CertificateSubject(name: "bob", role: .client, classes: ["ci"]))
        let node = try CertificateSubject(name: "d", role: .node, classes: ["ci"], addresses: [HostAddress("10.0.0.9")])
        #expect(try admit(.voter, "d") == node && admit(.node, "d") == node)
    }

    @Test(arguments: ["a", "b", "ann", "admin"])
    func `cannot choose a name that is in use or has rights`(name: String) {
        for role in JoinRole.allCases { #expect(throws: JoinRejection.self) { try admit(role, name) } }
    }

    @Test func `gets a number after a default name that is in use`() throws {
        #expect(try admit(.node, "b", isFixed: false).name == "b-3")
        #expect(try admit(.client, "admin", isFixed: false).name == "admin-2")
    }

    @Test(arguments: [("b", "b"), ("admin", "w-3"), ("a", "w-3")])
    func `with a pool token gets no name that has rights or is revoked`(proven: String, given: String) throws {
        var rule = rule
        rule.returning = proven
        rule.revoked = ["w", "w-2"]
        #expect(try rule.subject(.pool(buildClass: "ci"), name: "w", isFixed: false, host: nil).name == given)
    }

    @Test func `takes over the name that its token is for`() throws {
        #expect(try admit(.client, "host", isFixed: false, bound: "admin").name == "admin")
        #expect(try admit(.voter, "b", bound: "b", at: "10.0.0.2").name == "b")
        #expect(throws: JoinRejection.self) { try admit(.client, "bob", bound: "ann") }
        #expect(throws: JoinRejection.self) { try admit(.client, "b", bound: "b") }
        #expect(throws: JoinRejection.self) { try admit(.node, "a", bound: "a") }
    }

    @Test func `gets no certificate for the address of a running node`() {
        #expect(throws: JoinRejection.self) { try admit(.node, "d", at: "10.0.0.1") }
        // A node's name is among the DNS names of its certificate.
        #expect(throws: JoinRejection.self) { try admit(.node, "c.example.com") }
    }

    private static func settings(_ text: String) throws -> NodeSettings {
        let source = SettingsSource(file: "node.yaml", folder: "/", cores: 2, memory: 32 << 30, exists: { _ in true })
        let mesh = "name: b\ntls: {certificate: c, key: k, authority: a}\npeers: {listen: '10.0.0.2:5090'}\n"
        return try NodeSettings.read(mesh + text, from: source)
    }

    @Test func `gets the classes, administrators and repo names of the first node`() throws {
        let first = try Self.settings(
            """
            administrators: ['node:a', 'class:ci']
            classes:
              - {name: ci, publish: ['shop/**', '*'], memory: 1GiB, time: 90m, network: host, users: auto}
              - {name: default, reuse: [ci], processes: 100}
            uploads: [{registry: r.example.com}, {registry: '10.0.0.9:5000', classes: [ci], plainHTTP: true}]
            cache: {repo: '10.0.0.9:5000/cache', plainHTTP: true, mounts: false}
            ledger:
              voters: [a]
              repos: [{name: r.example.com, aliases: ['10.0.0.9:5000']}]
            """)
        let values = SharedConfig.values(of: first)
        #expect(Set(values.keys) == Set(SharedConfig.keys))
        #expect(try Self.settings(ConfigText(.node, values: values).text(heading: "")) == first)
    }

    @Test func `gets all of a class but the memory limit of a policy, which may exceed its own`() throws {
        let first = try Self.settings("classes: [{name: ci, shellTime: 0s, memory: 64MiB}]")
        #expect(SharedConfig.values(of: first)["classes"] == "- {name: ci, memory: 64MiB, shellTime: 0s}\n")
        #expect(SharedConfig.values(of: first, isOfPolicy: true)["classes"] == "- {name: ci, shellTime: 0s}\n")
    }

    @Test func `gets no remote cache that has credentials`() throws {
        let first = try Self.settings("cache: {repo: r.example.com/cache, dockerConfig: /d}")
        #expect(SharedConfig.values(of: first)["cache.repo"] == nil)
    }

    @Test func `gets no upload rule that has credentials`() throws {
        let first = try Self.settings("uploads: [{registry: r.example.com, classes: [default], dockerConfig: /d}]")
        #expect(SharedConfig.values(of: first)["uploads"] == nil)
    }

    @Test func `may have the keys of a voter without being one of the first`() throws {
        let files = "voters: [a], certificate: c, key: k, authority: a"
        guard case .voters(["a"], let own?) = try Self.settings("ledger: {\(files), bootstrap: false}").ledger else {
            Issue.record("the node has no settings of a voter")
            return
        }
        #expect(!own.bootstraps)
        #expect(throws: SettingsError.self) { try Self.settings("ledger: {\(files), bootstrap: true}") }
    }
}
