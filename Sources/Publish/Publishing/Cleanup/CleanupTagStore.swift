// Defines what builds and cleanups need of a repo to coordinate, and implements it for a registry.
package import Registry

/// The store lists, writes and reads the tags of the cleanup protocol. Its listings may lag behind its writes.
package protocol CleanupTagStore: Sendable {
    func listing() async throws -> TagPages
    func exists(_ tag: String) async throws -> Bool
    /// - Parameter stages: tags of stages and indexes; in marks also the digests of their manifests.
    func put(_ tag: CleanupTag, stages: [String]) async throws
    /// Nil when the tag holds nothing: not yet, or not any more.
    func stages(at tag: CleanupTag) async throws -> [String]?
}

extension MarkerImages: CleanupTagStore {
    private static let stagesLabel = "weft.stages"

    package func listing() async throws -> TagPages {
        do {
            return try await client.tagPages(of: repository)
        } catch let error as RegistryError where error.isNotFound {
            return TagPages(names: [], pageCount: 0)
        }
    }

    package func exists(_ tag: String) async throws -> Bool { try await client.digest(at: tag, of: repository) != nil }

    /// The tag is a label, too: registries delete by digest, so no two of these tags may share a manifest.
    package func put(_ tag: CleanupTag, stages: [String]) async throws {
        let name = tag.description
        try await put(name, labels: [Self.tagKey: name, Self.stagesLabel: stages.joined(separator: " ")])
    }

    package func stages(at tag: CleanupTag) async throws -> [String]? {
        try await labels(at: tag.description)?[Self.stagesLabel]?.split(separator: " ").map(String.init)
    }
}
