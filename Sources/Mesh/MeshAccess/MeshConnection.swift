// A client's links to a mesh, with the nodes that it has found over them.
package import MeshProtocol
package import NodeState
import PKI
import PeerConnections
import Settings
import Tasks

package struct MeshConnection: Sendable {
    package let client: MeshClient
    package let nodes: MeshNodes

    package init(_ client: MeshClient) {
        self.client = client
        nodes = MeshNodes(
            client.links, join: client.join, buildClass: client.settings.buildClass,
            allowsEmulation: client.settings.emulates
        ) { try await Task.sleep(for: $0) }
    }

    /// Finds the nodes, and watches them while `body` runs.
    package func run<Value: Sendable>(_ body: @escaping @Sendable (Self) async throws -> Value) async throws -> Value {
        async let _: Void = dialAhead()
        return try await client.run {
            await nodes.discover()
            return try await nodes.watched { try await body(self) }
        }
    }

    /// The answers that come in time from the nodes of `MeshNodes.keepers`, which are asked at once.
    package func askKeepers<Value: Sendable>(
        of name: String, within timeout: Duration = MeshClient.answerTimeMax,
        _ question: @escaping @Sendable (NodeService) async throws -> Value
    ) async -> [Value] {
        let keepers = nodes.keepers(of: name)
        let answers: [Value?]? = try? await mapBounded(keepers, atOnce: max(keepers.count, 1)) { address -> Value? in
            await client.answer(of: address, within: timeout, question)
        }
        return answers?.compactMap(\.self) ?? []
    }

    /// Runs beside the client's exchange of revocation lists. Discovery reports the errors.
    private func dialAhead() async {
        let links = client.links
        async let entries: Void = forEach(client.join) { _ = try await links.node(at: $0) }
        // All entry addresses are resolved first: one of them may be the only direct route to a member.
        await forEach(client.join) { _ = try await links.resolve($0) }
        await forEach(links.announcedMembers) { _ = try await links.node(at: $0) }
        await entries
    }

    private func forEach(_ addresses: [PeerAddress], _ body: @escaping @Sendable (PeerAddress) async throws -> Void)
        async
    {
        await withDiscardingTaskGroup { group in
            for address in addresses { group.addTask { try? await body(address) } }
        }
    }
}
