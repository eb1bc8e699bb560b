// The client's side of import checksums: asks the nodes that may have the source image, the likeliest first.
package import Digests
import Executor
import Fetching
import MeshProtocol
package import NodeState
package import PeerConnections
import RPC
package import Reports
package import Stages

package struct RemoteImportHasher: Sendable {
    private let links: PeerLinks
    private let build: String
    private let buildClass: String
    private let candidates: @Sendable (_ layer: BlobDigest) async -> [NodePlace]
    private let report: @Sendable (BuildEvent) -> Void

    package init(
        links: PeerLinks, build: String, buildClass: String,
        candidates: @escaping @Sendable (_ layer: BlobDigest) async -> [NodePlace],
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.links = links
        self.build = build
        self.buildClass = buildClass
        self.candidates = candidates
        self.report = report
    }

    /// Nil when no node gave an answer.
    package func checksum(of selection: ImportSelection, in layers: [BlobDigest]) async throws -> ImportChecksum? {
        try await askAll(selection, layers, nil).checksum
    }

    /// Gives a node the layers of the image.
    package typealias Provider = @Sendable (NodePlace) async throws -> Void

    /// For a client that cannot compute it: each node gets the layers before it is asked.
    package func checksum(of selection: ImportSelection, in layers: [BlobDigest], providing provide: @escaping Provider)
        async throws -> ImportChecksum
    {
        let (checksum, reasons) = try await askAll(selection, layers, provide)
        if let checksum { return checksum }
        throw BuildingError(
            "no node computes the checksum of the import of \(selection.add), and this host cannot run steps"
                + reasons.map { "\n  " + $0 }.joined())
    }

    private func askAll(
        _ selection: ImportSelection, _ layers: [BlobDigest], _ provide: Provider?
    ) async throws -> (checksum: ImportChecksum?, reasons: [String]) {
        guard let top = layers.last else { return (nil, []) }
        var reasons: [String] = []
        let query = ImportQuery(build: build, buildClass: buildClass, layers: layers, selection: selection)
        for node in await candidates(top) {
            switch try await ask(node, query, provide) {
            case .checksum(let md5, let exact):
                report(.detail("\(node.name) computed the checksum of the import of \(selection.add)"))
                return (ImportChecksum(werf: md5, exact: exact), [])
            case .invalid(let message): throw InvalidImport(message)
            case .unavailable(let reason):
                report(.detail("\(node.name) gives no checksum of the import of \(selection.add): \(reason)"))
                reasons.append("\(node.name): \(reason)")
            }
        }
        return (nil, reasons)
    }

    private func ask(_ node: NodePlace, _ query: ImportQuery, _ provide: Provider?) async throws -> ImportAnswer {
        do {
            let (name, desk) = try await links.node(at: node.address)
            guard links.system.protocolVersion(of: name) ?? 0 >= ImportQuery.protocolVersion else {
                return .unavailable(reason: "it lacks version \(ImportQuery.protocolVersion) of the mesh protocol")
            }
            if let provide {
                if let reason = try await desk.card().refusal(of: buildClass) { return .unavailable(reason: reason) }
                try await provide(node)
            }
            return try await desk.importChecksum(query)
        } catch {
            try Task.checkCancellation()
            return .unavailable(reason: "\(error)")
        }
    }
}
