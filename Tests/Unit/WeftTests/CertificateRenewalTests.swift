// Who gets a new certificate from a node that has the authority's key.
import Foundation
import Logging
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RPC
import Settings
import SystemPackage
import TLS
import TestSupport
import Testing

@testable import CommandSupport
@testable import MeshAccess
@testable import MeshAdmin

@Suite(.tags(.io)) struct `The next certificate` {
    /// An authority and two nodes in a folder that goes with the test.
    private final class Folder {
        let path: FilePath
        let authority: MeshAuthority
        /// By the certificate that was issued for it.
        private var keys: [[UInt8]: NodeKey] = [:]

        init() throws {
            path = FilePath(NSTemporaryDirectory() + "weft-certificates-\(UUID())")
            authority = try MeshAuthority.create(name: "mesh", now: Clock.seconds)
            try authority.write(to: path, replaces: false)
        }

        deinit { try? FileManager.default.removeItem(atPath: path.string) }

        func subject(_ name: String) throws -> CertificateSubject { try PeerOperand("\(name)=127.0.0.1").node() }

        /// A certificate that was made so many seconds ago for an hour.
        func issue(_ name: String, ago seconds: Int64 = 0, by other: MeshAuthority? = nil) throws -> (
            der: [UInt8], files: PeerFiles
        ) {
            let key = NodeKey()
            let issued = try (other ?? authority).issue(
                try subject(name), to: key.publicKey, seconds: 3_600, now: Clock.seconds - seconds)
            let files = PeerFiles(folder: path, name: name)
            try files.write(issued, key: key, replaces: true)
            keys[issued.der] = key
            return (issued.der, files)
        }

        func certificates(
            of name: String, withKey: Bool, renews: [Principal] = []
        ) throws -> CertificateRenewal {
            try CertificateRenewal(
                TLSFiles(
                    certificate: path.appending("\(name).pem").string, key: path.appending("\(name).key").string,
                    authority: path.appending(AuthorityCertificate.fileName).string, denied: nil,
                    authorityKey: withKey ? path.appending(MeshAuthority.keyFileName).string : nil, renews: renews),
                DeniedPeers(authority.certificate, memory: nil, logger: Logger(label: "test")), Logger(label: "test"))
        }

        /// - Parameter old: the key that signs it; nil: that of the certificate.
        func query(
            _ name: String, after certificate: [UInt8], key: NodeKey = NodeKey(), by old: NodeKey? = nil
        ) throws -> CertificateQuery {
            let request = try CertificateRequest(subject(name), key: key)
            let signer = try #require(old ?? keys[certificate])
            return CertificateQuery(
                request: request.der, certificate: certificate, signature: try request.proof(by: signer))
        }
    }

    private func refusal(_ answer: CertificateAnswer) -> String {
        if case .refused(let reason) = answer { reason } else { "\(answer)" }
    }

    private let b = PeerIdentity(name: "b", role: .node, classes: [PeerOperand.usualClass])

    @Test func `is given to who has one`() throws {
        let folder = try Folder()
        let key = NodeKey()
        let query = try folder.query("b", after: folder.issue("b").der, key: key)
        let answer = try folder.certificates(of: "a", withKey: true).answer(query, from: b)
        guard case .granted(let pem) = answer else {
            Issue.record("\(answer)")
            return
        }
        let made = try MeshAuthority.received(
            pem: pem, for: folder.subject("b"), key: key, by: folder.authority.certificate)
        #expect(made.peer.lifetime == PeerRole.node.lifetime)
        #expect(throws: AuthorityError.self) {
            try MeshAuthority.received(
                pem: pem, for: folder.subject("b"), key: NodeKey(), by: folder.authority.certificate)
        }
        #expect(throws: AuthorityError.self) {
            try MeshAuthority.received(pem: pem, for: folder.subject("c"), key: key, by: folder.authority.certificate)
        }
        #expect(try folder.certificates(of: "a", withKey: false).answer(query, from: b) == .keyless)
    }

    @Test func `is not given to anybody else`() throws {
        let folder = try Folder()
        let node = try folder.certificates(of: "a", withKey: true)
        let mine = try folder.issue("b").der
        let c = PeerIdentity(name: "c", role: .node, classes: b.classes)
        #expect(
            refusal(node.answer(try folder.query("b", after: mine), from: c)).contains("does not belong to `c`"))
        let client = PeerIdentity(name: "b", role: .client, classes: b.classes)
        #expect(refusal(node.answer(try folder.query("b", after: mine), from: client)).contains("does not belong to"))
        let foreign = try folder.issue("b", by: MeshAuthority.create(name: "other", now: Clock.seconds)).der
        #expect(refusal(node.answer(try folder.query("b", after: foreign), from: b)).contains("does not belong to"))
        #expect(refusal(node.answer(try folder.query("c", after: mine), from: b)).contains("only `weft ca issue`"))
        let old = try folder.issue("b", ago: 4_000).der
        #expect(refusal(node.answer(try folder.query("b", after: old), from: b)).contains("has expired"))
        let noise = CertificateQuery(request: [1, 2, 3], certificate: mine, signature: [])
        #expect(refusal(node.answer(noise, from: b)).contains("not a PKCS#10 request"))
        #expect(refusal(node.answer(CertificateQuery(request: [], certificate: [], signature: []), from: b)) != "")
    }

    /// The node was issued another certificate since, and its links go on.
    @Test func `is given over a link that was made with other classes`() throws {
        let folder = try Folder()
        let query = try folder.query("b", after: folder.issue("b").der)
        let before = PeerIdentity(name: "b", role: .node, classes: ["ci"])
        let answer = try folder.certificates(of: "a", withKey: true).answer(query, from: before)
        guard case .granted(let pem) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(try CertificateFile(pem: pem, what: "the answer").leaf.classes == b.classes)
    }

    /// Whose old certificate is then denied, with all that follow it: the new one's would not be.
    @Test func `is not given to a thief of the key before`() throws {
        let folder = try Folder()
        let stolen = try NodeKey(file: folder.issue("b").files.key)
        let new = try folder.issue("b").der
        let node = try folder.certificates(of: "a", withKey: true)
        let answer = node.answer(try folder.query("b", after: new, by: stolen), from: b)
        #expect(refusal(answer).contains("does not have the key"))
    }

    /// A thief may have renewed what he stole, under whatever serial number.
    @Test func `is denied with the one before`() throws {
        let folder = try Folder()
        let (old, files) = try folder.issue("b")
        let answer = try folder.certificates(of: "a", withKey: true).answer(folder.query("b", after: old), from: b)
        guard case .granted(let pem) = answer else {
            Issue.record("\(answer)")
            return
        }
        let (first, next) = (try files.read(), try CertificateFile(pem: pem, what: "the answer").leaf)
        #expect(next.serial != first.serial)
        #expect(try DenyList("serial \(first.serial) stolen").isDenied(next) == "stolen")
        // Made anew by who has the authority's folder.
        _ = try folder.issue("b")
        #expect(try DenyList("serial \(first.serial) stolen").isDenied(files.read()) == nil)
        withExtendedLifetime(folder) {}
    }

    /// For as long as the old one was made for.
    @Test func `is given to a client that the config names`() throws {
        let folder = try Folder()
        let subject = try PeerOperand("ci=release").client()
        let key = NodeKey()
        let old = try folder.authority.issue(subject, to: key.publicKey, seconds: 7_200, now: Clock.seconds)
        let request = try CertificateRequest(subject, key: NodeKey())
        let query = CertificateQuery(
            request: request.der, certificate: old.der, signature: try request.proof(by: key))
        let ci = PeerIdentity(name: "ci", role: .client, classes: ["release"])
        for renews in [[Principal.client("ci")], [Principal.ofClass("release")]] {
            let answer = try folder.certificates(of: "a", withKey: true, renews: renews).answer(query, from: ci)
            guard case .granted(let pem) = answer else {
                Issue.record("\(answer)")
                continue
            }
            let made = try CertificateFile(pem: pem, what: "the answer").leaf
            #expect(made.lifetime == 7_200 && made.subject == subject)
        }
        for renews in [[], [Principal.node("ci"), Principal.client("ann")]] {
            let node = try folder.certificates(of: "a", withKey: true, renews: renews)
            #expect(refusal(node.answer(query, from: ci)).contains("is not in `tls.renews`"))
        }
    }

    @Test(.timeLimit(.minutes(1))) func `comes from who has the key, although others say nothing`() async throws {
        let folder = try Folder()
        _ = try folder.issue("b", ago: 3_000)
        let (mine, giver) = (
            try folder.certificates(of: "b", withKey: false), try folder.certificates(of: "a", withKey: true)
        )
        let nodes = ["c", "d", "e", "a"].map { NodePlace(name: $0, address: PeerAddress(host: $0, port: 7)) }
        let outcome = try await mine.renew(from: nodes) { [b] node, query in
            if node.name == "d" { return .keyless }
            if node.name == "e" { return .granted(pem: "") }
            while node.name != "a" { try await Task.sleep(for: .seconds(3_600)) }
            return giver.answer(query, from: b)
        }
        guard case .renewed(let peer, by: "a") = outcome else {
            Issue.record("\(outcome)")
            return
        }
        #expect(peer == (try CertificateFile(folder.path.appending("b.pem")).leaf))
        guard case .notDue = try await mine.renew(from: nodes, { _, _ in .keyless }) else {
            Issue.record("it is new")
            return
        }
        withExtendedLifetime(folder) {}
    }

    @Test func `is what new links of the running command begin with`() async throws {
        let folder = try Folder()
        let (_, files) = try folder.issue("b", ago: 3_000)
        let config = folder.path.appending("mesh.yaml").string
        try "certificate: b.pem\nkey: b.key\nauthority: authority.pem\njoin: ['127.0.0.1:1']\n"
            .write(toFile: config, atomically: true, encoding: .utf8)
        let settings = try #require(try SettingsFile.client(option: config))
        let client = try MeshClient(settings, Logger(label: "test")) { _ in }
        let giver = try folder.certificates(of: "a", withKey: true)
        let old = try CertificateFiles.read(files.certificate)
        let node = NodePlace(name: "a", address: PeerAddress(host: "a", port: 7))
        let problem = try await client.renew(from: [node]) { [b] _, query in giver.answer(query, from: b) }
        #expect(problem == nil)
        let new = try CertificateFiles.read(files.certificate)
        #expect(new != old)
        #expect(client.context.current.settings.identity?.certificates == Array(new.utf8))
        withExtendedLifetime(folder) {}
    }

    @Test func `makes an open client outdated, as does an expired one`() throws {
        let folder = try Folder()
        _ = try folder.issue("b")
        let config = folder.path.appending("mesh.yaml").string
        try "certificate: b.pem\nkey: b.key\nauthority: authority.pem\njoin: ['127.0.0.1:1']\n"
            .write(toFile: config, atomically: true, encoding: .utf8)
        let settings = try #require(try SettingsFile.client(option: config))
        let client = try MeshClient(settings, Logger(label: "test")) { _ in }
        #expect(try client.isCurrent(for: settings))
        var other = settings
        other.buildClass = "other"
        #expect(try !client.isCurrent(for: other))
        _ = try folder.issue("b")
        #expect(try !client.isCurrent(for: settings))
        _ = try folder.issue("b", ago: 4_000)
        #expect(throws: UsageError.self) { try client.isCurrent(for: settings) }
        withExtendedLifetime(folder) {}
    }

    @Test func `is not there when nobody gives it, and it is said why`() async throws {
        let folder = try Folder()
        _ = try folder.issue("b", ago: 3_000)
        let mine = try folder.certificates(of: "b", withKey: false)
        let nodes = ["c", "d"].map { NodePlace(name: $0, address: PeerAddress(host: $0, port: 7)) }
        let answers: [(CertificateAnswer, String)] = [
            (.refused(reason: "denied"), "denied"), (.keyless, "no node has"),
        ]
        for (answer, expected) in answers {
            let outcome = try await mine.renew(from: nodes) { node, _ in
                if node.name == "d" { throw TransientNodeError("d does not answer") }
                return answer
            }
            guard case .failed(let reason) = outcome else {
                Issue.record("\(outcome)")
                continue
            }
            #expect(reason.hasPrefix(expected))
        }
        withExtendedLifetime(folder) {}
    }

    @Test func `fits its key, however many builds of a host renew it`() async throws {
        let folder = try Folder()
        let (_, files) = try folder.issue("b")
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<32 {
                group.addTask { [authority = folder.authority] in
                    let key = NodeKey()
                    let subject = try PeerOperand("b=127.0.0.1").node()
                    try files.renew(
                        try authority.issue(subject, to: key.publicKey, seconds: 3_600, now: Clock.seconds), key: key)
                    try files.settle()
                }
            }
        }
        #expect(try NodeKey(file: files.key).publicKey == files.read().publicKey)
    }

    /// A build that begins while another one of its host renews their certificate finds it so, or after a kill.
    @Test func `is read with its key, though that is not in its place yet`() throws {
        let folder = try Folder()
        let (_, files) = try folder.issue("b")
        let old = try CertificateFiles.read(files.key)
        let key = NodeKey()
        let issued = try folder.authority.issue(
            folder.subject("b"), to: key.publicKey, seconds: 3_600, now: Clock.seconds)
        try files.renew(issued, key: key)
        try FileManager.default.moveItem(atPath: files.key.string, toPath: files.key.string + ".next")
        try CertificateFiles.write(old, to: files.key, isSecret: true, replaces: true)
        let read = try MeshFiles(
            certificate: files.certificate.string, key: files.key.string,
            authority: folder.path.appending(AuthorityCertificate.fileName).string, denied: nil
        ).read()
        #expect(read.peer == issued.peer && read.key.publicKey == issued.peer.publicKey)
        #expect(read.identity.key == Array(try key.pem().utf8))
        // Of another one's key nobody makes a pair.
        try CertificateFiles.write(old, to: files.key, isSecret: true, replaces: true)
        #expect(
            throws: AuthorityError.unfit(
                what: files.key.string,
                why: "it is not the key of \(files.certificate); `weft ca renew` creates a new pair")
        ) { try files.readPair() }
        withExtendedLifetime(folder) {}
    }

    @Test func `takes the place of the old, whenever the process is killed`() throws {
        let folder = try Folder()
        let (_, files) = try folder.issue("b")
        let key = NodeKey()
        let issued = try folder.authority.issue(
            folder.subject("b"), to: key.publicKey, seconds: 3_600, now: Clock.seconds)
        // Killed before the certificate was in its place: what was begun is forgotten.
        try key.pem().write(toFile: files.key.string + ".next", atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes(
            [.posixPermissions: 0o600], ofItemAtPath: files.key.string + ".next")
        let before = try NodeKey(file: files.key).publicKey
        try files.settle()
        #expect(try NodeKey(file: files.key).publicKey == before)
        #expect(!FileManager.default.fileExists(atPath: files.key.string + ".next"))
        // Killed after it was.
        try files.renew(issued, key: key)
        try FileManager.default.moveItem(atPath: files.key.string, toPath: files.key.string + ".next")
        try files.settle()
        #expect(try NodeKey(file: files.key).publicKey == issued.peer.publicKey)
    }
}
