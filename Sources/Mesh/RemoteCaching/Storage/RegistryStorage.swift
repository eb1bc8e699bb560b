// Keeps a remote cache in a repository of a registry.
package import Images
import Publishing
package import Registry

/// Each tag is visible as soon as it is written. The storage deletes nothing, and leaves obsolete tags to pruning.
package struct RegistryStorage: RemoteCacheStorage {
    private let client: RegistryClient
    private let place: RepositoryName
    package let scope: String

    package var readers: String { repository?.description ?? name }

    package init(_ repository: RepositoryName, scope: String, client: RegistryClient) {
        place = repository
        self.scope = scope
        self.client = client
    }

    package var name: String { "\(place):\(scope)" }
    package var repository: RepositoryName? { place }

    package func tags() async throws -> [String] { try await client.tagsOrNone(of: place) }

    package func manifest(at tag: String) async throws -> [UInt8]? {
        do {
            return try await client.manifest(.tag(tag), of: place).bytes
        } catch let error as RegistryError where [.notFound, .broken, .tooLarge].contains(error.kind) {
            return error.isNotFound ? nil : []
        }
    }

    package func document(_ blob: Descriptor) async throws -> [UInt8]? {
        var bytes: [UInt8] = []
        do {
            try await read(blob, restart: { bytes = [] }, { bytes += $0 })
        } catch let error as RegistryError where [.notFound, .broken, .tooLarge].contains(error.kind) { return nil }
        return bytes
    }

    package func read(_ blob: Descriptor, restart: () throws -> Void, _ take: ([UInt8]) throws -> Void) async throws {
        try await client.fetchBlob(blob.digest, size: blob.size, of: place, restart: { try restart() }) { try take($0) }
    }

    package func write(
        _ blob: Descriptor, mountFrom other: RepositoryName?, replacing: Bool, source: @escaping BlobSource
    ) async throws {
        try await client.pushBlob(
            blob.digest, size: blob.size, to: place, mountFrom: other, asksFirst: !replacing, source: source)
    }

    package func put(_ manifest: EncodedDocument, at tag: String) async throws {
        do {
            try await client.putManifest(manifest, at: .tag(tag), of: place)
        } catch let error as RegistryError where error.existingManifest != nil && !error.isForbidden {}
    }

    package func commit(dropping obsolete: () async -> Set<String>) {}
}
