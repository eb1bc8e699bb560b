// What a client does with the answers of nodes that it asks for an import's checksum.
import Digests
import Executor
import MeshProtocol
import NodeState
import RemoteExecution
import Stages
import Synchronization
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Import checksums from nodes` {
    private static let layers = [BlobDigest(of: [1]), BlobDigest(of: [2])]
    private static let selection = ImportSelection(add: "/app", includes: ["a"], excludes: ["b"])

    /// The node stands twice among the candidates, and gives `answers` in their order.
    private func ask(_ answers: [ImportAnswer]) async throws -> Result<ImportChecksum?, any Error>? {
        let mesh = try await ScriptedMesh()
        let open = Mutex(answers[...])
        let script = ScriptedNode(hashes: { query in
            #expect(query == ImportQuery(build: "b", partition: "ci", layers: Self.layers, selection: Self.selection))
            return open.withLock { $0.popFirst() } ?? .invalid(message: "asked too often")
        })
        let node = NodePlace(name: "node", address: mesh.node.address)
        let hasher = RemoteImageQueries(
            links: mesh.client.links, build: "b", partition: "ci",
            candidates: { $0 == Self.layers.last ? [node, node] : [] }, report: { _ in })
        var result: Result<ImportChecksum?, any Error>?
        try await mesh.run(script) { _ in
            do {
                result = .success(try await hasher.checksum(of: Self.selection, in: Self.layers))
            } catch { result = .failure(error) }
        }
        #expect(open.withLock { $0.isEmpty })
        return result
    }

    @Test(arguments: [
        ImportAnswer.unavailable(reason: "no layers"), .checksum(md5: "no hash", exact: BlobDigest(of: [])),
    ])
    func `come from the next node when one gives none`(_ first: ImportAnswer) async throws {
        let (md5, exact) = (String(repeating: "a", count: 32), BlobDigest(of: [3]))
        let result = try await ask([first, .checksum(md5: md5, exact: exact)])
        #expect(try result?.get() == ImportChecksum(werf: md5, exact: exact))
    }

    @Test func `are left to the client when no node gives one`() async throws {
        let result = try #require(try await ask([.unavailable(reason: "draining"), .unavailable(reason: "no layers")]))
        #expect(try result.get() == nil)
    }

    @Test func `fail at once when the import is wrong`() async throws {
        let result = try await ask([.invalid(message: "no such file")])
        let error = #expect(throws: InvalidImport.self) { try result?.get() }
        #expect(error?.description == "no such file")
    }
}
