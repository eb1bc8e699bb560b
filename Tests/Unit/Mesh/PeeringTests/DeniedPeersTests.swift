// Who is denied falls out of the mesh: links to and from it end, nobody calls it, and everybody hears of it.
import Claims
import Foundation
import Gossip
import HTTPMessages
import HTTPTypes
import NodeState
import PKI
import RPC
import RemoteExecution
import Synchronization
import SystemPackage
import TestSupport
import Testing
import Transport

@testable import PeerConnections
@testable import Tasks

@Suite(.tags(.io)) struct `Deny lists` {
    private let makers: Makers

    init() throws { makers = try Makers() }

    private func peers(memory: FilePath? = nil) -> DeniedPeers {
        DeniedPeers(makers.authority.certificate, memory: memory, logger: quiet)
    }

    private func signed(_ lines: String, _ now: Int64) throws -> String {
        try SignedDenyList(signing: lines, by: makers.authority, now: now).text
    }

    @Test func `of the mesh are taken when they are newer, whoever brings them`() throws {
        let peers = peers()
        let b = try makers.signer("b").certificate
        #expect(peers.take(try signed("name b broken into\n", 10)))
        #expect(peers.refusal(of: b) == "b is revoked: broken into")
        for number in [9, 10] as [Int64] { #expect(try !peers.take(signed("", number)), "an older one") }
        #expect(peers.refusal(of: b) != nil)
        #expect(peers.take(try signed("", 11)))
        #expect(peers.refusal(of: b) == nil)
    }

    @Test func `that somebody changed or made up count for nothing`() throws {
        let peers = peers()
        let list = try signed("name b broken into\n", 10)
        let stranger = try Makers("other")
        let forged = [
            list.replacingOccurrences(of: "name b", with: "name a"), "name a it lies\n" + list,
            list + "name a it lies\n",
            list.replacingOccurrences(of: " 10 ", with: " 11 "), "name a it lies\n", String(list.dropLast(2)) + "\n",
            try SignedDenyList(signing: "name a it lies\n", by: stranger.authority, now: 20).text, "",
        ]
        for text in forged { #expect(!peers.take(text), "\(text)") }
        #expect(peers.current.count == 0)
    }

    @Test func `of a host's own file count there, whatever the mesh says`() throws {
        let peers = peers()
        let changes = Mutex(0)
        peers.hear { changes.withLock { $0 += 1 } }
        try peers.read("name b not here\n", from: "denied")
        try peers.read("name b not here\n", from: "denied")
        #expect(changes.withLock { $0 } == 1)
        peers.take(try signed("name c broken into\n", 10))
        #expect(peers.current.count == 2)
        // A copy of an older list of the mesh is no wish of this host.
        try peers.read(try signed("name d\n", 5), from: "denied")
        #expect(peers.current.count == 1)
        #expect(peers.refusal(of: try makers.signer("c").certificate) != nil)
    }

    @Test func `of the mesh are known again after a start`() throws {
        let memory = FilePath(FileManager.default.temporaryDirectory.path + "/weft-denied-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(atPath: memory.string) }
        peers(memory: memory).take(try signed("name b broken into\n", 10))
        #expect(peers(memory: memory).newest?.number == 10)
        #expect(peers(memory: memory).current.count == 1)
    }

    @Test func `that 0.4.0 kept in two files are all in force, and move into one`() throws {
        let memory = FilePath(FileManager.default.temporaryDirectory.path + "/weft-denied-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(atPath: memory.string) }
        // Copies of a CA sign lists that know nothing of each other.
        let lists = try zip(["b", "c", "d"], 10...).map { name, now in
            try #require(
                try Revocations().next(after: "", .revoke(name, reason: "lost"), by: makers.authority, now: now)
            ).text
        }
        try lists[0].write(toFile: memory.string + ".earlier", atomically: true, encoding: .utf8)
        try lists[1].write(toFile: memory.string, atomically: true, encoding: .utf8)
        #expect(peers(memory: memory).current.count == 2)
        peers(memory: memory).take(lists[2])
        #expect(!FileManager.default.fileExists(atPath: memory.string + ".earlier"))
        #expect(peers(memory: memory).current.count == 3)
    }
}

@Suite(.tags(.io)) struct `A node that is denied` {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    private func trouble(_ work: () async throws -> Void) async -> String {
        do {
            try await work()
            return "it was called"
        } catch { return "\(error)" }
    }

    @Test func `loses its links at once, and is not called again`() async throws {
        let (a, b) = (try await nodes.add("a"), try await nodes.add("b"))
        let ended = OnceAnswer<EndedLink>()
        a.links.hear { ended.give($0) }
        try await nodes.running {
            #expect(try await a.links.node(at: b.address).name == "b")
            let stream = try await a.links.stream(to: b.address)
            a.denied.take(try nodes.denying("name b broken into\n"))
            let end = await ended.value(ifCancelled: .init(name: "", reason: ""))
            #expect(end.name == "b" && end.reason == "b is revoked: broken into")
            try await waitUntil("the connection is closed") { !stream.isUsable }
            let words = "not connecting to \(b.address): b is revoked: broken into"
            #expect(await trouble { _ = try await a.links.node(at: b.address) }.contains(words))
            #expect(await trouble { _ = try await a.links.stream(to: b.address) }.contains(words))
        }
    }

    @Test func `is not answered any more, and its open links end`() async throws {
        let (a, b) = (try await nodes.add("a"), try await nodes.add("b"))
        let ended = OnceAnswer<EndedLink>()
        b.links.hear { ended.give($0) }
        try await nodes.running {
            _ = try await b.links.node(at: a.address)
            a.denied.take(try nodes.denying("name b broken into\n"))
            #expect(await ended.value(ifCancelled: .init(name: "", reason: "")).name == "a")
            #expect(await trouble { _ = try await b.links.node(at: a.address) }.contains("b is revoked: broken into"))
            #expect(a.listener.refusals.counts[.denied] == 1)
        }
    }

    @Test func `is known to who asks any other`() async throws {
        let (a, b, c) = (try await nodes.add("a"), try await nodes.add("b"), try await nodes.add("c"))
        try await nodes.running {
            a.denied.take(try nodes.denying("name b broken into\n"))
            // b has no list, or keeps it to itself; c asks both.
            await DenialNews(c.denied, c.links) { [] }.compare(with: [b.address, a.address])
            #expect(c.denied.newest?.number == a.denied.newest?.number)
            // Who has the newer one gives it.
            c.denied.take(try nodes.denying("name b broken into\nname x\n", now: 2))
            await DenialNews(c.denied, c.links) { [] }.compare(with: [a.address])
            #expect(a.denied.current.count == 2)
        }
    }

    @Test func `is no member, home or holder for others`() throws {
        let makers = try Makers()
        let denied = DeniedPeers(makers.authority.certificate, memory: nil, logger: quiet)
        let view = MeshView(own: "a", denied: denied)
        for name in ["a", "b", "c"] { view.note(try makers.row(name)) }
        let before = view.homes
        #expect(view.nearest.map(\.name) == ["b", "c"])
        denied.take(try SignedDenyList(signing: "name b broken into\n", by: makers.authority, now: 1).text)
        #expect(view.rows.map(\.name.text) == ["a", "c"])
        #expect(view.nearest.map(\.name) == ["c"] && view.peers.map(\.name.text) == ["c"])
        #expect(view.address(of: "b") == nil)
        #expect(view.homes.number > before.number)
        for digest in 0..<50 as Range<UInt8> { #expect(view.homes.homes.home(of: [digest])?.text != "b") }
        view.note(try makers.row("b"))
        #expect(view.rows.count == 2, "it says again that it lives")
        denied.take(try SignedDenyList(signing: "", by: makers.authority, now: 2).text)
        #expect(view.rows.count == 3)
        // Membership forgets who was away for long.
        view.refresh(view.rows.filter { $0.name.text != "c" })
        #expect(view.rows.map(\.name.text) == ["a", "b"])
    }
}

@Suite(.tags(.io)) struct `Links to nodes` {
    @Test func `are made anew at every address of a node that was away`() async throws {
        let nodes = try TestNodes()
        let (a, b) = (try await nodes.add("a"), try await nodes.add("b"))
        let ends = Mutex(0)
        a.links.hear { _ in ends.withLock { $0 += 1 } }
        try await nodes.running {
            for address in [b.address, b.otherAddress] { _ = try await a.links.node(at: address) }
            #expect(a.links.system.linkedNodes == ["b"])
            b.listener.close { _ in true }
            try await waitUntil("both links have ended") { ends.withLock { $0 } >= 2 }
            #expect(a.links.system.linkedNodes.isEmpty)
            for address in [b.address, b.otherAddress] {
                _ = try await a.links.node(at: address)
                #expect(a.links.system.linkedNodes == ["b"])
                b.listener.close { _ in true }
                try await waitUntil("the link has ended") { a.links.system.linkedNodes.isEmpty }
            }
        }
    }
}
