// What a relay passes on to an agent, and what it does not.
import Linux
import Synchronization
import TestSupport
import Testing

@testable import SSH

@Suite(.tags(.io), .enabled(if: KeyFixture.isAvailable, "needs openssh-client"))
struct `A relay to an SSH agent` {
    private let fixture: KeyFixture
    private let key: String
    private let agent: SSHAgent

    init() throws {
        fixture = try KeyFixture()
        key = try fixture.key("key")
        agent = try #require(fixture.agents([key]).standard)
    }

    @Test func `lists and signs, and neither adds nor removes keys`() async throws {
        #expect(try agent.sshAdd("-T", key + ".pub").succeeded)
        #expect(try !agent.sshAdd(fixture.key("new")).succeeded)
        #expect(try !agent.sshAdd("-d", key).succeeded)
        _ = try agent.sshAdd("-D")
        // As a node could send them, without a relay: remove all, lock, and remove all in the place of a binding.
        for request: [[UInt8]] in [[[19]], [[22, 0, 0, 0, 1, 120]], [[19], [11]], []] {
            #expect(try await agent.exchange(request) == AgentProtocol.failure)
        }
        #expect(try agent.comments == ["key"])
    }

    @Test func `closes a connection that announces an oversized message, and serves the next`() throws {
        try agent.withSocket(for: nil) { path in
            let stop = try StopSignal()
            let first = try AgentSocket(connectingTo: try SSHAgent.open(path))
            try ChildIO.send([0, 4, 0, 1], to: first.handle)
            #expect(throws: SSHAgentError("it closed the connection")) { try first.receive(stop: stop) }
            let second = try AgentSocket(connectingTo: try SSHAgent.open(path))
            try second.send([11])
            #expect(try second.receive(stop: stop).starts(with: [12, 0, 0, 0, 1]))
        }
    }

    @Test func `repeats a connection's bindings with each request, and ends when its agent fails`() async throws {
        let relay = try AgentRelay(
            in: fixture.home, owner: FileOwner(uid: UserAccount.effectiveID, gid: .max), mode: 0o600)
        let binding = [27] + AgentProtocol.framed(Array("session-bind@openssh.com".utf8))
        let seen = Mutex<[[[UInt8]]]>([])
        let client = try AgentSocket(connectingTo: relay.file)
        for message in [binding, [13, 1], [11]] { try client.send(message) }
        await #expect(throws: SSHAgentError("gone")) {
            try await relay.serve { request in
                seen.withLock { $0.append(request) }
                guard request.last != [11] else { throw SSHAgentError("gone") }
                return AgentProtocol.success
            }
        }
        withExtendedLifetime(client) {}
        #expect(seen.withLock { $0 } == [[binding], [binding, [13, 1]], [binding, [11]]])
    }
}
