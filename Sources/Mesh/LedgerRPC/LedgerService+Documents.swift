// A voter serves manifests from the ledger and configs from its store, so that an empty store needs no registry reads.
package import Digests
import Ledgers
import MeshProtocol

extension LedgerService {
    /// A voter caches image configs here by their digest. A failure is a cache miss.
    package struct ConfigCache: Sendable {
        let read: @Sendable (BlobDigest) -> [UInt8]?
        let write: @Sendable ([UInt8]) -> Void

        package init(
            read: @escaping @Sendable (BlobDigest) -> [UInt8]?, write: @escaping @Sendable ([UInt8]) -> Void
        ) {
            self.read = read
            self.write = write
        }
    }

    func documents(of stages: [StageID], in repo: EtcdLedger) async throws -> [LedgerDocuments] {
        try await repo.tagged(among: stages).filter { !$0.image.manifestBytes.isEmpty }.map {
            LedgerDocuments(
                id: $0.id, manifest: $0.image.manifestBytes, config: world.configs?.read($0.image.config) ?? [])
        }
    }

    /// The record decides what a stage's config is, so the sender needs no trust.
    func keep(_ offered: [LedgerDocuments], in repo: EtcdLedger) async throws {
        let wanted = Set(try await repo.tagged(among: offered.map(\.id)).map(\.image.config))
        for stage in offered where wanted.contains(BlobDigest(of: stage.config)) { world.configs?.write(stage.config) }
    }
}
