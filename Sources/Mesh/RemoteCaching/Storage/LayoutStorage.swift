// A remote cache in an OCI layout, where one index lists all manifests.
package import Digests
package import Images
package import Registry
import Synchronization
import Tasks

/// A directory of this host, or of a server's client.
package protocol CacheLayout: Sendable {
    /// As `CacheStorage.readers`.
    var readers: String { get }
    /// The digest of the cache's index; nil when there is none.
    func root() throws -> BlobDigest?
    /// Gives the blob in pieces, unverified.
    func read(_ blob: BlobDigest, _ take: ([UInt8]) throws -> Void) async throws
    func write(_ blob: Descriptor, replacing: Bool, source: @escaping BlobSource) async throws
    /// Replaces the index with what `change` makes of the present one, or of `known` if the layout can't read that again.
    func update(known: CacheIndex, _ change: (CacheIndex) -> CacheIndex) async throws
}

package struct CacheIndex: Sendable {
    private static let tagKey = "weft.cache.tag"
    private static let marker = ["weft.cache.index": "1"]

    /// One for each tag, the most recently written first.
    var manifests: [Descriptor] = []

    package var document: EncodedDocument {
        ManifestIndex(mediaType: .ociIndex, manifests: manifests, annotations: Self.marker).encoded()
    }

    var tags: [String] { manifests.compactMap { $0.annotations[Self.tagKey] } }

    func removing(_ tags: Set<String>) -> CacheIndex {
        CacheIndex(manifests: manifests.filter { !tags.contains($0.annotations[Self.tagKey] ?? "") })
    }

    subscript(tag: String) -> Descriptor? { manifests.first { $0.annotations[Self.tagKey] == tag } }

    mutating func append(_ manifest: Descriptor, as tag: String) {
        manifests.append(
            Descriptor(
                mediaType: manifest.mediaType, digest: manifest.digest, size: manifest.size,
                annotations: [Self.tagKey: tag]))
    }

    /// Drops the oldest beyond the limit of an index.
    func followed(by older: CacheIndex) -> CacheIndex {
        var tags: Set<String?> = []
        let all = (manifests + older.manifests).filter { tags.insert($0.annotations[Self.tagKey]).inserted }
        return CacheIndex(manifests: Array(all.prefix(ManifestIndex.manifestsMax)))
    }
}

extension CacheIndex {
    /// Nil for another program's document.
    init?(_ document: ManifestDocument?) {
        guard case .index(let index) = document, index.annotations == Self.marker else { return nil }
        manifests = index.manifests
    }
}

package final class LayoutStorage: CacheStorage {
    package enum Use: Sendable {
        case reading
        /// A damaged index counts as an empty one.
        case adding
        /// Drops all that this export does not write.
        case replacing
    }

    package let name: String
    package let scope = ""
    package var readers: String { layout.readers }
    package let repository: RepositoryName? = nil
    private let layout: any CacheLayout
    private let use: Use
    private let state = Mutex<(known: CacheIndex??, added: CacheIndex)>((nil, CacheIndex()))
    /// By blob; nil for reading the index.
    private let flights = KeyedFlights<BlobDigest?>()

    package init(_ layout: any CacheLayout, name: String, for use: Use) {
        self.layout = layout
        self.name = name
        self.use = use
    }

    /// Another program's index counts as an empty one.
    private func index() async throws -> CacheIndex {
        let index: CacheIndex? = try await flights.run(nil) {
            if let known = state.withLock({ $0.known }) { return known }
            var index: CacheIndex? = CacheIndex()
            do {
                if use != .replacing, let root = try layout.root() {
                    index = CacheIndex(try ManifestDocument(await document(root) ?? [], contentType: nil)) ?? index
                }
            } catch  where !Task.isCancelled { index = nil }
            state.withLock { $0.known = .some(index) }
            return index
        }
        guard index != nil || use != .reading else {
            throw CacheError("its index is damaged, and the next export replaces it")
        }
        return index ?? CacheIndex()
    }

    /// Nil when it is missing or damaged.
    private func document(_ digest: BlobDigest, bytesMax: Int64 = Int64(Manifest.bytesMax)) async throws -> [UInt8]? {
        var bytes: [UInt8] = []
        try? await layout.read(digest) { piece in
            bytes += piece
            guard bytes.count <= bytesMax else { throw CacheError("a blob is too large") }
        }
        try Task.checkCancellation()
        return BlobDigest(of: bytes) == digest ? bytes : nil
    }

    package func tags() async throws -> [String] { try await index().tags }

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

    package func commit(dropping obsolete: Set<String>) async throws {
        let added = state.withLock { $0.added }
        try await layout.update(known: try await index()) {
            added.followed(by: use == .replacing ? CacheIndex() : $0.removing(obsolete))
        }
    }
}
