// A node's calls to the SSH agent of a build's client.
import Distributed
import MeshProtocol
import RPC
import Testing

@Suite struct `A forwarded SSH agent` {
    private struct Broken: Error {}

    /// What the node `left` gets for each agent from a watcher on `right`, and then for "a" after the order has ended.
    private func replies(for agents: [String], forwardedTo node: String) throws -> [String] {
        try `Calls between nodes`.tell { pair, _, diary in
            let forwarding = SSHForwarding(["a": { $0.flatMap { $0 } }, "broken": { _ in throw Broken() }], to: node)
            let watcher = BuildWatcher.open("w", on: pair.right, forwarding: forwarding, hear: { _ in })
            let remote = try BuildWatcher.resolve(id: MeshAddress(node: "right", actor: "w"), using: pair.left)
            func ask(_ agent: String) async {
                do {
                    switch try await remote.ssh(SSHRequest(agent: agent, messages: [[1], [2, 3]])) {
                    case .message(let bytes): diary.write("\(bytes)")
                    case .failed(let reason): diary.write(reason)
                    }
                } catch { diary.write("\(error)".contains("not forwarded to the caller") ? "rejected" : "\(error)") }
            }
            for agent in agents { await ask(agent) }
            forwarding.close()
            await ask("a")
            withExtendedLifetime(watcher) {}
        }.lines
    }

    @Test func `answers for the agents of the order, until the order ends`() throws {
        #expect(
            try replies(for: ["a", "other", "broken"], forwardedTo: "left")
                == ["[1, 2, 3]", "rejected", "Broken()", "rejected"])
    }

    @Test func `answers no other node`() throws {
        #expect(try replies(for: ["a"], forwardedTo: "third") == ["rejected", "rejected"])
    }

    @Test func `takes no oversized message`() {
        let request = SSHRequest(agent: "a", messages: [Array(repeating: 13, count: 256 << 10 + 1)])
        #expect(throws: MessageError.self) { try SSHRequest(encoded: request.encoded) }
    }
}
