// Which policy a node puts in force, and what it keeps for its next start.
import Foundation
import Logging
import PKI
import Settings
import SystemPackage
import Testing

@testable import MeshPolicy

@Suite final class `Keeping a policy` {
    private struct Lack: Error {}

    private let authority: MeshAuthority
    private let root = FileManager.default.temporaryDirectory.appending(path: "weft-policy-\(UUID())").path

    init() throws {
        authority = try MeshAuthority.create(name: "mesh", now: 1_000_000)
        try FileManager.default.createDirectory(atPath: root + "/ca", withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func keeper(_ more: String = "") throws -> PolicyKeeper {
        let text = """
            name: a
            store: \(root)
            tls: {certificate: a, key: a, authority: a, authorityKey: a, enrollment: ca}
            peers: {listen: 'a:1'}
            \(more)
            """
        let source = SettingsSource(file: "node.yaml", folder: root, cores: 1, memory: 1 << 30) { _ in true }
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return PolicyKeeper(try NodeSettings.read(text, from: source), authority.certificate, logger)
    }

    private func signed(_ yaml: String?, _ number: Int64, by signer: MeshAuthority? = nil) throws -> String {
        let policy = try SignedPolicy(signing: yaml, from: "/p.yaml", number: number, by: signer ?? authority)
        return try #require(policy).text
    }

    private func classes(_ keeper: PolicyKeeper) -> [String] { keeper.settings.classes.map(\.name) }

    @Test func `takes only a newer one that its CA has signed`() throws {
        let node = try keeper()
        let (old, new) = (try signed("classes: [{name: old}]", 5), try signed("classes: [{name: new}]", 6))
        let foreign = try signed("classes: [{name: other}]", 9, by: MeshAuthority.create(name: "mesh", now: 1_000_000))
        let forged = [
            old.replacing("policy 5", with: "policy 7"), new.replacing("/p.yaml", with: "/q.yaml"), new + " ",
        ]
        for text in forged + [foreign, "", "# weft policy 8 00\n# \n"] { node.take(text) }
        #expect(classes(node) == ["default"])
        for text in [new, old] { node.take(text) }
        #expect(try classes(node) == ["new"] && classes(keeper()) == ["new"])
        for text in [try signed(nil, 7), new] { node.take(text) }
        #expect(try classes(node) == ["default"] && classes(keeper()) == ["default"])
    }

    @Test func `ends with the same of two that have one number, in any order`() throws {
        let texts = try ["a", "b"].map { try signed("classes: [{name: \($0)}]", 5) }
        let (one, other) = (try keeper(), try keeper())
        texts.forEach(one.take)
        texts.reversed().forEach(other.take)
        #expect(classes(one) == classes(other) && classes(one) != ["default"])
    }

    @Test func `restores a lost store's from the CA's directory`() throws {
        let text = try signed("classes: [{name: kept}]", 5)
        try text.write(toFile: "\(root)/ca/mesh-policy", atomically: true, encoding: .utf8)
        #expect(try classes(keeper()) == ["kept"])
        #expect(try String(contentsOfFile: "\(root)/mesh-policy", encoding: .utf8) == text)
    }

    @Test func `admits nobody under one that it cannot read`() throws {
        let login = "login: {issuers: [{kind: github, rules: [{class: default, claims: {repository_id: 1}}]}]}"
        try keeper(login).take(signed("classes: [{name: default, keyOfALaterRelease: 1}]", 5))
        let node = try keeper(login)
        #expect(classes(node) == ["awaiting-policy"] && node.settings.login == nil && node.problemCount == 1)
    }

    @Test func `admits nobody while its stored one is of another CA, until it gets one`() throws {
        try signed("classes: [{name: a}]", 9, by: MeshAuthority.create(name: "former", now: 1_000_000))
            .write(toFile: "\(root)/mesh-policy", atomically: true, encoding: .utf8)
        #expect(try !keeper("policy: ignored").isClosed)
        let node = try keeper()
        #expect(node.isClosed && node.problemCount == 1)
        node.take(try signed(nil, 5))
        #expect(classes(node) == ["default"] && node.problemCount == 0)
    }

    @Test func `accepts no login under one that gives two classes an administrator's name`() throws {
        let node = try keeper("administrators: ['client:github.acme.shop.1']")
        node.take(
            try signed(
                """
                classes: [{name: a}, {name: b}]
                login: {issuers: [{kind: github, rules: [{class: a, claims: {repository_id: 1, ref: refs/heads/main}},
                                                         {class: b, claims: {repository_id: 1}}]}]}
                """, 5))
        #expect(classes(node) == ["a", "b"] && node.settings.login == nil && node.problemCount == 1)
    }

    @Test func `starts when its host lacks what a policy needs, but not what its own config does`() throws {
        #expect(throws: Lack.self) { try self.keeper().follow { _ in [Lack()] } }
        try keeper().take(signed("classes: [{name: a}]", 5))
        let node = try keeper()
        try node.follow { $0.buildClass("a") == nil ? [] : [Lack()] }
        #expect(node.problemCount == 1)
        node.take(try signed("classes: [{name: b}]", 6))
        #expect(node.problemCount == 0)
    }
}
