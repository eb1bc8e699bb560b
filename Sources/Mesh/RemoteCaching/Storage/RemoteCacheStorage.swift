// Defines where the manifests and blobs of a remote cache are kept.
package import Images
package import Registry

/// A storage holds tagged manifests and their blobs, in a registry or an OCI layout. It does not interpret the cache's
/// entries.
package protocol RemoteCacheStorage: Sendable {
    /// The name for messages. Storages with equal names have the same entries.
    var name: String { get }
    /// Equal for storages that the same people can read.
    var readers: String { get }
    /// Separates the caches of one repository.
    var scope: String { get }
    var repository: RepositoryName? { get }

    /// Empty for a cache that does not exist yet.
    func tags() async throws -> [String]
    /// Nil when there is none. A damaged one may have any bytes.
    func manifest(at tag: String) async throws -> [UInt8]?
    /// A small blob, verified. Nil when it is missing or damaged.
    func document(_ blob: Descriptor) async throws -> [UInt8]?
    /// Gives the blob in pieces, unverified. After `restart` they begin again.
    func read(_ blob: Descriptor, restart: () throws -> Void, _ take: ([UInt8]) throws -> Void) async throws
    /// Does not call `source` for a blob that it has, unless `replacing`.
    func write(_ blob: Descriptor, mountFrom other: RepositoryName?, replacing: Bool, source: @escaping BlobSource)
        async throws
    /// It is no error if the tag exists and is immutable.
    func put(_ manifest: EncodedDocument, at tag: String) async throws
    /// Ends an export. A storage that can delete cheaply drops the obsolete tags; the others leave that to pruning.
    func commit(dropping obsolete: () async -> Set<String>) async throws
}

extension EncodedDocument {
    package var source: BlobSource { { offset, count in Array(bytes.dropFirst(Int(offset)).prefix(count)) } }
}
