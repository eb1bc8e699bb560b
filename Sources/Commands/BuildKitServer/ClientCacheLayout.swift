// The directory of a client's `type=local` cache, reached through its session.
import BuildKitSession
import Digests
import DockerFlags
import Images
import Registry
import RemoteCaching

struct ClientCacheLayout: RemoteCacheLayout {
    let directory: RemoteCacheAddress.Directory
    let readers: String
    let layouts: ClientLayouts
    /// Gets the new index, which the client enters in index.json.
    let updated: @Sendable (Descriptor) -> Void

    private var store: String { "local:" + directory.path }

    func root() -> BlobDigest? { directory.digest }

    func read(_ blob: BlobDigest, _ take: ([UInt8]) throws -> Void) async throws {
        try await layouts.read(blob.description, in: store, take)
    }

    /// The client deletes no blob.
    func beginExport() {}

    /// The client replaces no blob that it has.
    func write(_ blob: Descriptor, replacing: Bool, source: @escaping BlobSource) async throws {
        try await layouts.write(blob.digest.description, size: blob.size, in: store, read: source)
    }

    func update(known: RemoteCacheIndex, _ change: (RemoteCacheIndex, _ isOnlyExport: Bool) -> RemoteCacheIndex)
        async throws
    {
        let index = change(known, true).document
        try await write(index.descriptor, replacing: false, source: index.source)
        updated(index.descriptor)
    }
}
