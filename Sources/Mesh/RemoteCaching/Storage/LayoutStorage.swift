// Keeps a remote cache in an OCI layout, where one index lists all manifests.
package import Digests
package import Images
package import Registry
import Synchronization
import Tasks

/// A layout is the directory of a cache, on this host or on a server's client.
package protocol RemoteCacheLayout: Sendable {
    /// As `RemoteCacheStorage.readers`.
    var readers: String { get }
    /// The digest of the cache's index; nil when there is none.
    func root() throws -> BlobDigest?
    /// Gives the blob in pieces, unverified.
    func read(_ blob: BlobDigest, _ take: ([UInt8]) throws -> Void) async throws
    /// Until `update`, other exports know that this one relies on the blobs that are there.
    func beginExport() throws
    func write(_ blob: Descriptor, replacing: Bool, source: @escaping BlobSource) async throws
    /// Replaces the index with what `change` makes of the present one, or of `known` if the layout can't read that again.
    func update(known: RemoteCacheIndex, _ change: (RemoteCacheIndex, _ isOnlyExport: Bool) -> RemoteCacheIndex)
        async throws
}

/// This is the OCI index that lists a cache's manifests with their tags. An annotation tells it from another program's
/// index.
package struct RemoteCacheIndex: Sendable {
    private static let tagKey = "weft.cache.tag"
    private static let marker = ["weft.cache.index": "1"]

    /// One for each tag, the most recently written first.
    var manifests: [Descriptor] = []

    package var document: EncodedDocument {
        ManifestIndex(mediaType: .ociIndex, manifests: manifests, annotations: Self.marker).encoded()
    }

    var tags: [String] { tagged.map(\.tag) }

    var tagged: [(tag: String, manifest: BlobDigest)] {
        manifests.compactMap { manifest in manifest.annotations[Self.tagKey].map { ($0, manifest.digest) } }
    }

    func removing(_ tags: Set<String>) -> RemoteCacheIndex {
        RemoteCacheIndex(manifests: manifests.filter { !tags.contains($0.annotations[Self.tagKey] ?? "") })
    }

    subscript(tag: String) -> Descriptor? { manifests.first { $0.annotations[Self.tagKey] == tag } }

    mutating func append(_ manifest: Descriptor, as tag: String) {
        manifests.append(
            Descriptor(
                mediaType: manifest.mediaType, digest: manifest.digest, size: manifest.size,
                annotations: [Self.tagKey: tag]))
    }

    /// Drops the oldest beyond the limit of an index.
    func followed(by older: RemoteCacheIndex) -> RemoteCacheIndex {
        var tags: Set<String?> = []
        let all = (manifests + older.manifests).filter { tags.insert($0.annotations[Self.tagKey]).inserted }
        return RemoteCacheIndex(manifests: Array(all.prefix(ManifestIndex.manifestsMax)))
    }
}

extension RemoteCacheIndex {
    /// Nil for another program's document.
    init?(_ document: ManifestDocument?) {
        guard case .index(let index) = document, index.annotations == Self.marker else { return nil }
        manifests = index.manifests
    }
}

/// The storage emulates tags with a `RemoteCacheIndex`. Blobs are written at once, but new tags become visible only when
/// `commit` replaces the index.
package final class LayoutStorage: RemoteCacheStorage {
    package enum Use: Sendable {
        case reading
        /// A damaged index counts as an empty one.
        case adding
        /// Drops all that this export does not write.
        case replacing
    }

    /// A full index drops so many tags more than it must, so that few exports have to read all manifests.
    private static let spareCount = 100

    package let name: String
    package let scope = ""
    package var readers: String { layout.readers }
    package let repository: RepositoryName? = nil
    private let layout: any RemoteCacheLayout
    private let use: Use
    private let state = Mutex<(known: RemoteCacheIndex??, added: RemoteCacheIndex)>((nil, RemoteCacheIndex()))
    /// The key is a blob that is being written, or nil for reading the index.
    private let flights = SingleFlight<BlobDigest?>()

    package init(_ layout: any RemoteCacheLayout, name: String, for use: Use) {
        self.layout = layout
        self.name = name
        self.use = use
    }

    /// Another program's index counts as an empty one.
    private func index() async throws -> RemoteCacheIndex {
        let index: RemoteCacheIndex? = try await flights.run(nil) {
            if let known = state.withLock({ $0.known }) { return known }
            var index: RemoteCacheIndex? = RemoteCacheIndex()
            if use != .reading { try layout.beginExport() }
            do {
                while use != .replacing, let root = try layout.root() {
                    let bytes = try await document(root)
                    // An export deletes the index that it replaces.
                    if bytes == nil, try layout.root() != root { continue }
                    index = RemoteCacheIndex(try ManifestDocument(bytes ?? [], contentType: nil)) ?? index
                    break
                }
            } catch  where !Task.isCancelled { index = nil }
            state.withLock { $0.known = .some(index) }
            return index
        }
        guard index != nil || use != .reading else {
            throw RemoteCacheError("its index is damaged, and the next export replaces it")
        }
        return index ?? RemoteCacheIndex()
    }

    /// Nil when it is missing or damaged.
    private func document(_ digest: BlobDigest, bytesMax: Int64 = Int64(Manifest.bytesMax)) async throws -> [UInt8]? {
        var bytes: [UInt8] = []
        try? await layout.read(digest) { piece in
            bytes += piece
            guard bytes.count <= bytesMax else { throw RemoteCacheError("a blob is too large") }
        }
        try Task.checkCancellation()
        return BlobDigest(of: bytes) == digest ? bytes : nil
    }

    package func tags() async throws -> [String] {
        if use == .reading { state.withLock { $0.known = nil } }
        return try await index().tags
    }

    package func manifest(at tag: String) async throws -> [UInt8]? {
        guard let manifest = try await index()[tag] else { return nil }
        return try await document(manifest.digest) ?? []
    }

    package func document(_ blob: Descriptor) async throws -> [UInt8]? {
        try await document(blob.digest, bytesMax: blob.size)
    }

    package func read(_ blob: Descriptor, restart: () throws -> Void, _ take: ([UInt8]) throws -> Void) async throws {
        try await layout.read(blob.digest, take)
    }

    package func write(
        _ blob: Descriptor, mountFrom other: RepositoryName?, replacing: Bool, source: @escaping BlobSource
    ) async throws {
        try await flights.run(blob.digest) { try await layout.write(blob, replacing: replacing, source: source) }
    }

    package func put(_ manifest: EncodedDocument, at tag: String) async throws {
        try await write(manifest.descriptor, mountFrom: nil, replacing: true, source: manifest.source)
        state.withLock { $0.added.append(manifest.descriptor, as: tag) }
    }

    package func commit(dropping obsolete: () async -> Set<String>) async throws {
        let obsolete = await obsolete()
        let added = state.withLock { $0.added }
        let known = try await index()
        let evicted = try await evicted(from: known, toAdd: added.manifests.count)
        try await layout.update(known: known) { present, isOnlyExport in
            // Another running export may refer to the blobs of obsolete tags, so those are then left to a later export.
            let rest = present.removing(isOnlyExport ? evicted.union(obsolete) : evicted)
            return added.followed(by: use == .replacing ? RemoteCacheIndex() : rest)
        }
    }

    /// Returns the tags to drop from a full index: the oldest, and those with results that only the dropped ones
    /// outdate.
    private func evicted(from index: RemoteCacheIndex, toAdd count: Int) async throws -> Set<String> {
        let room = ManifestIndex.manifestsMax - count
        guard index.manifests.count > room else { return [] }
        let items = try await mapBounded(index.tagged, atOnce: RemoteCacheLog.readsAtOnce) { [self] tag, manifest in
            let found = try await document(manifest).flatMap { try? ManifestDocument($0, contentType: nil) }
            return try await RemoteCacheInventory.Item(at: tag, manifest, found, in: self)
        }
        let newest = index.tagged.prefix(max(room - Self.spareCount, 0))
        let kept = RemoteCacheInventory(items.compactMap(\.self)).guards.safeToKeep(Set(newest.map(\.manifest)))
        return Set(index.tags).subtracting(newest.filter { kept.contains($0.manifest) }.map(\.tag))
    }
}
