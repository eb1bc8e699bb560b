// A remote cache in a repository, with a tag for each key so that writers never merge anything.
package import Images
package import Registry

package struct RegistryStorage: CacheStorage {
    private let client: RegistryClient
    private let place: RepositoryName
    package let scope: String

    package var readers: String { repository?.description ?? name }

    package init(_ repository: RepositoryName, scope: String, client: RegistryClient) {
        (place, self.scope, self.client) = (repository, scope, client)
    }

    package var name: String { "\(place):\(scope)" }
    package var repository: RepositoryName? { place }

    package func manifest(at tag: String) async throws -> [UInt8]? {
        do {
            return try await client.manifest(.tag(tag), of: place).bytes
        } catch let error as RegistryError where [.notFound, .broken, .tooLarge].contains(error.kind) {
            return error.isNotFound ? nil : []
        }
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

    package func put(_ manifest: EncodedDocument, at tags: [String]) async throws -> Bool {
        var hasMovedAll = true
        // One at a time: each rewrites the repository's link to the manifest in Docker's registry 2.
        // The first tag goes last, as an export that finds it looks at no other.
        for tag in tags.reversed() {
            do {
                try await client.putManifest(manifest, at: .tag(tag), of: place)
            } catch let error as RegistryError where error.existingManifest != nil && !error.isForbidden {
                hasMovedAll = false
            }
        }
        return hasMovedAll
    }

    package func commit() {}
}
