// Where the manifests and blobs of a remote cache are kept.
package import Images
package import Registry

package protocol CacheStorage: Sendable {
    /// For messages. Storages with equal names have the same entries.
    var name: String { get }
    /// Equal for storages that the same people can read.
    var readers: String { get }
    /// Separates the caches of one repository.
    var scope: String { get }
    var repository: RepositoryName? { get }

    /// Nil when there is none. A damaged one may have any bytes.
    func manifest(at tag: String) async throws -> [UInt8]?
    /// Gives the blob in pieces, unverified. After `restart` they begin again.
    func read(_ blob: Descriptor, restart: () throws -> Void, _ take: ([UInt8]) throws -> Void) async throws
    /// Does not call `source` for a blob that it has, unless `replacing`.
    func write(_ blob: Descriptor, mountFrom other: RepositoryName?, replacing: Bool, source: @escaping BlobSource)
        async throws
    /// False if an immutable tag kept its old manifest.
    func put(_ manifest: EncodedDocument, at tags: [String]) async throws -> Bool
    /// Ends an export.
    func commit() async throws
}

extension EncodedDocument {
    package var source: BlobSource { { offset, count in Array(bytes.dropFirst(Int(offset)).prefix(count)) } }
}
