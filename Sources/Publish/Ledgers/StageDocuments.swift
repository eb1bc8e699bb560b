// Lets a mesh serve the manifests and configs of published stages to hosts that have not read them yet.
package import Digests

/// These are the manifest and the config of one tagged stage, as a voter returns them.
package struct StageDocuments: Hashable, Sendable {
    /// Stages of one request.
    package static let batchMax = 64
    /// Larger configs are read from the registry.
    package static let configBytesMax = 128 << 10

    package let id: StageID
    /// From the stage's record.
    package let manifest: [UInt8]
    /// Empty when the voter does not have it.
    package let config: [UInt8]

    package init(id: StageID, manifest: [UInt8], config: [UInt8]) {
        self.id = id
        self.manifest = manifest
        self.config = config
    }
}

/// This is a cache of one repo's documents. It may lose anything, and each call may fail.
package protocol StageDocumentCache: Sendable {
    /// Returns the documents of those stages that are recorded as tagged.
    func documents(of stages: [StageID]) async throws -> [StageDocuments]

    /// Stores the configs that have the digest in their stage's record.
    func keep(configs: [StageID: [UInt8]]) async throws
}
