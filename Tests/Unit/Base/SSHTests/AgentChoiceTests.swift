// Which agent a command has, how keys get into it, and its id.
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import SSH

@Suite(.tags(.io), .enabled(if: KeyFixture.isAvailable, "needs openssh-client"))
struct `The SSH agent of a command` {
    private let fixture: KeyFixture

    init() throws { fixture = try KeyFixture() }

    private func failure(_ body: () async throws -> Any?) async -> String {
        do { return "no error: \(String(describing: try await body()))" } catch { return "\(error)" }
    }

    @Test func `has the given keys, else is the running one, else has the default keys`() throws {
        #expect(fixture.agents().standard == nil)
        try fixture.key(".ssh/id_rsa")
        let keys = [try fixture.key("one"), try fixture.key("two")]
        try #require(try fixture.agents([fixture.key("running")]).standard).withSocket(for: nil) { socket throws in
            #expect(try fixture.agents(keys, ["SSH_AUTH_SOCK": socket]).standard?.comments == ["one", "two"])
            #expect(try fixture.agents([], ["SSH_AUTH_SOCK": socket]).standard?.comments == ["running"])
            #expect(try fixture.agents().agent(at: [socket])?.comments == ["running"])
        }
        #expect(try fixture.agents([], ["SSH_AUTH_SOCK": keys[0]]).standard?.comments == [".ssh/id_rsa"])
        #expect(try fixture.agents().agent(at: ["one", "~/two"])?.comments == ["one", "two"])
    }

    @Test func `takes a key that others can read, with trailing spaces, CRLF and no last line feed`() throws {
        let path = try fixture.key("ci")
        let text = try String(contentsOfFile: path, encoding: .utf8).dropLast().replacing("\n", with: " \r\n")
        #expect(
            FileManager.default.createFile(
                atPath: path + "2", contents: Data(text.utf8), attributes: [.posixPermissions: 0o644]))
        #expect(try fixture.agents([path + "2"]).standard?.comments == ["ci"])
    }

    @Test(arguments: [["-t", "ed25519"], ["-t", "ecdsa", "-m", "PEM"], ["-t", "ecdsa", "-m", "PKCS8"]])
    func `needs the right passphrase for an encrypted key`(format: [String]) async throws {
        let path = try fixture.key("a@key", passphrase: "p@ss word", format)
        #expect(try fixture.agents(["file://p@ss word@" + path]).standard?.comments.count == 1)
        #expect(
            await failure { try await fixture.agents([path]).standard?.exchange([[11]]) }.contains(
                "needs a passphrase, and there is no terminal"))
        #expect(
            await failure { try await fixture.agents(["file://mistaken@" + path]).standard?.exchange([[11]]) }
                == "cannot load the SSH key \(path): wrong passphrase")
    }

    @Test func `prompts once, and only when it is needed`() throws {
        let path = try fixture.key(".ssh/id_rsa", passphrase: "secret")
        let prompts = Mutex<[String]>([])
        let agents = fixture.agents { text in
            prompts.withLock { $0.append(text) }
            return "secret"
        }
        #expect(agents.id(at: []) != nil && prompts.withLock { $0.isEmpty })
        agents.standard?.askForPassphrases()
        #expect(try agents.standard?.comments == [".ssh/id_rsa"])
        #expect(prompts.withLock { $0 } == ["Enter passphrase for ssh key \(path): "])
    }

    @Test func `skips an encrypted default key without a terminal`() throws {
        try fixture.key(".ssh/id_rsa", passphrase: "secret")
        #expect(fixture.agents().id(at: []) == nil)
        #expect(fixture.warnings.withLock { $0.map { $0.hasPrefix("a default SSH key is skipped") } } == [true])
    }

    @Test func `names what is wrong with a key, but no passphrase`() async throws {
        let path = try fixture.key("key")
        #expect(
            await failure { try await fixture.agents([path + ".pub"]).standard?.exchange([[11]]) }.contains(
                "is not a private SSH key"))
        #expect(
            await failure { try await fixture.agents([fixture.home]).standard?.exchange([[11]]) }.contains(
                "Is a directory"))
        for argument in [
            "file://hunter2@\(path)x", "file://hunter2", "file://x@hunter2@\(path)x", "hunter2", "file://x@hunter2",
        ] {
            let text = await failure { try await fixture.agents([argument]).standard?.exchange([[11]]) }
            #expect(text.lowercased().contains("no such file") && !text.contains("hunter2"))
        }
        #expect(fixture.warnings.withLock { $0.count == 7 && !$0.joined().contains("hunter2") })
    }

    @Test func `needs OpenSSH only at the first request`() async throws {
        try FileManager.default.createSymbolicLink(
            atPath: fixture.home + "/setpriv", withDestinationPath: "/usr/bin/setpriv")
        let (path, variables) = (try fixture.key(".ssh/id_rsa"), ["PATH": fixture.home])
        let agents = fixture.agents([path], variables)
        #expect(agents.id(at: []) != nil)
        #expect(await failure { try await agents.standard?.exchange([[11]]) }.hasSuffix("install openssh-client"))
        #expect(try fixture.agents([], variables).standard?.comments == [])
        #expect(fixture.warnings.withLock { $0.map { $0.hasSuffix("install openssh-client") } } == [true])
    }

    @Test func `has one id for one store, user and key`() throws {
        let (one, two) = (try fixture.key("one"), try fixture.key("two"))
        let agents = fixture.agents([one])
        let id = try #require(agents.id(at: []))
        #expect(fixture.agents([one]).id(at: []) == id)
        let others = [
            fixture.agents([two]), fixture.agents([one], store: "other"),
            fixture.agents([one], ["SUDO_UID": "54321"]),
        ]
        #expect(Set(others.compactMap { $0.id(at: []) } + [id]).count == 4)
        #expect(agents.agent(id: id) === agents.standard && others[0].agent(id: id) == nil)
    }
}
