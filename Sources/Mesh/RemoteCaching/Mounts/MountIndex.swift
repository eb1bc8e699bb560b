// Defines the first blob of a cache mount's entry.
import BlobStore
import Images
import Layers
import Linux
import Mirroring
import Wire

/// The index lists the mount's files, and says which of the entry's other blobs has each content. It has one pack for
/// each of those blobs, in their order.
struct MountIndex: Equatable, Sendable {
    private static let bytesMax = TreeListing.bytesMax

    /// An encoded `SnapshotHeader`.
    let header: [UInt8]
    /// An encoded `CacheMountHistory`.
    let history: [UInt8]
    /// An encoded `TreeListing`.
    let listing: [UInt8]
    var packs: [ContentPack] = []

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for part in [header, history, listing] { bytes.append(lengthPrefixed: part) }
        for pack in packs { pack.write(to: &bytes) }
        return bytes
    }
}

extension MountIndex {
    init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        self.init(header: try reader.bytes(), history: try reader.bytes(), listing: try reader.bytes())
        while !reader.isAtEnd, packs.count < Manifest.layersMax { packs.append(try ContentPack(from: &reader)) }
    }

    static func fetch(_ entry: RemoteCacheEntry, from cache: RemoteCacheEndpoint) async throws -> MountIndex {
        guard let blob = entry.blobs.first else { throw RemoteCacheError("its list of files is missing") }
        try await cache.transfers.download(blob)
        let index = try await cache.host.threads.run {
            try cache.host.store.layers.reading(blob.descriptor.digest) { source in
                guard let bytes = try source.inflated.all(atMost: bytesMax) else {
                    throw RemoteCacheError("its list of files has more than \(bytesMax) bytes")
                }
                return try MountIndex(encoded: bytes)
            }
        }
        guard index.packs.count == entry.blobs.count - 1 else {
            throw RemoteCacheError("its list of files names other blobs")
        }
        return index
    }
}
