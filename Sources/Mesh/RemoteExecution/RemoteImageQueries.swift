// Sends a client's queries about an image's files to the nodes that may have the image, the likeliest first.
package import Digests
import Executor
import Fetching
import MeshProtocol
package import NodeState
package import PeerConnections
import RPC
package import Reports
package import Stages

package struct RemoteImageQueries: Sendable {
    private let links: PeerLinks
    private let build: String
    private let partition: String
    private let candidates: @Sendable (_ layer: BlobDigest) async -> [NodePlace]
    private let report: @Sendable (BuildEvent) -> Void

    package init(
        links: PeerLinks, build: String, partition: String,
        candidates: @escaping @Sendable (_ layer: BlobDigest) async -> [NodePlace],
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.links = links
        self.build = build
        self.partition = partition
        self.candidates = candidates
        self.report = report
    }

    /// A provider gives a node the image's layers before the query. A client that cannot compute the answer itself
    /// passes one.
    package typealias Provider = @Sendable (NodePlace) async throws -> Void

    /// Returns nil if no node answered, or throws in that case if `provide` is given.
    package func checksum(of selection: ImportSelection, in layers: [BlobDigest], providing provide: Provider? = nil)
        async throws -> ImportChecksum?
    {
        let query = ImportQuery(build: build, partition: partition, layers: layers, selection: selection)
        return try await ask("checksum of the import of \(selection.add)", layers, provide) {
            switch try await $0.importChecksum(query) {
            case .checksum(let md5, let exact): return ImportChecksum(werf: md5, exact: exact)
            case .invalid(let message): throw InvalidImport(message)
            case .unavailable(let reason): throw BuildingError(reason)
            }
        }
    }

    /// Asks the nodes as `checksum` does. The outer nil means that no node answered, and the inner nil that there is no
    /// conflict.
    package func firstConflict(of check: PatchCheck, in layers: [BlobDigest], providing provide: Provider? = nil)
        async throws -> Int??
    {
        let query = PatchQuery(build: build, partition: partition, layers: layers, check: check)
        return try await ask("conflicts of a git patch", layers, provide) { desk -> Int? in
            switch try await desk.patchConflict(query) {
            case .checked(let number) where number.map(check.conflicts.indices.contains) ?? true: return number
            case .checked: throw BuildingError("it names a conflict that it was not asked about")
            case .unavailable(let reason): throw BuildingError(reason)
            }
        }
    }

    private func ask<Answer>(
        _ subject: String, _ layers: [BlobDigest], _ provide: Provider?,
        _ call: (NodeService) async throws -> Answer
    ) async throws -> Answer? {
        guard let top = layers.last else { return nil }
        var reasons = ""
        for node in await candidates(top) {
            do {
                let desk = try await links.node(at: node.address).desk
                if let provide {
                    if let reason = try await desk.card().refusal(of: CachePartition(name: partition).buildClass) {
                        throw BuildingError(reason)
                    }
                    try await provide(node)
                }
                let answer = try await call(desk)
                report(.detail("\(node.name) computed the \(subject)"))
                return answer
            } catch  where !(error is InvalidImport) {
                try Task.checkCancellation()
                report(.detail("\(node.name) gives no \(subject): \(error)"))
                reasons += "\n  \(node.name): \(error)"
            }
        }
        guard provide != nil else { return nil }
        throw BuildingError("no node computes the \(subject), and this host cannot run steps" + reasons)
    }
}
