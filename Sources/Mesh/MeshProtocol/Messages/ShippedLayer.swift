// Layers and compressed blobs by name, with those who probably have them.
package import Digests
package import RPC

/// Where a layer that an order stands on can be had.
package struct ShippedLayer: Hashable, Sendable {
    package let diffID: BlobDigest
    /// A compressed form of it; nil: ask a holder.
    package let blob: BlobDigest?
    package let byteCount: Int64
    /// Names of nodes that probably have it, nearest first.
    package let holders: [String]

    /// Names of holders in one message.
    package static let holdersMax = 64

    package init(diffID: BlobDigest, blob: BlobDigest?, byteCount: Int64, holders: [String]) {
        self.diffID = diffID
        self.blob = blob
        self.byteCount = byteCount
        self.holders = holders
    }
}

package struct LayerQuery: Hashable, Sendable {
    package var diffIDs: [BlobDigest]
    /// What the node gave before was damaged: it looks at its disk first.
    package let isDoubted: Bool
    /// Format and level, such as `zstd:3`; nil for the standard gzip.
    package let compression: String?
    /// The blob to answer with if the node has the layer in it, whatever its compression.
    package let preferred: BlobDigest?
    /// The answer may have a `list`. Only a node gets such an answer.
    package var acceptsList = false

    /// Bytes of the text of a compression.
    static let compressionBytesMax = 64

    package init(
        diffIDs: [BlobDigest], isDoubted: Bool = false, compression: String? = nil, preferred: BlobDigest? = nil
    ) {
        self.compression = compression
        self.preferred = preferred
        self.diffIDs = diffIDs
        self.isDoubted = isDoubted
    }
}

package struct LayerBlob: Hashable, Sendable {
    package let diffID: BlobDigest
    package let blob: BlobDigest
    package let byteCount: Int64
    /// The setting that the blob satisfies, as in the query. Nil for a preferred blob.
    package let compression: String?
    /// An encoded `LayerList`. With it, `blob` and `byteCount` describe the layer's tar, which the node does not serve.
    package var list: [UInt8]?
    /// The list's contents that are worth fetching one by one, in parts that survive a broken link.
    package var largeContents: [SizedBlob] = []

    /// A layer with a longer list travels as a blob.
    package static let listBytesMax = 32 << 20

    package init(diffID: BlobDigest, blob: BlobDigest, byteCount: Int64, compression: String? = nil) {
        self.compression = compression
        self.diffID = diffID
        self.blob = blob
        self.byteCount = byteCount
    }
}

package struct SizedBlob: Hashable, Sendable {
    package let digest: BlobDigest
    package let byteCount: Int64

    package init(digest: BlobDigest, byteCount: Int64) {
        self.digest = digest
        self.byteCount = byteCount
    }
}

/// Those that the node has.
package struct LayerBlobs: Hashable, Sendable {
    package let blobs: [LayerBlob]

    package init(blobs: [LayerBlob]) { self.blobs = blobs }
}

extension ShippedLayer: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, diffID)
        fields.digest(2, blob)
        fields.count(3, byteCount)
        fields.texts(4, holders)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        diffID = try fields.blobDigest(1, "diffID")
        blob = try fields.optionalBlobDigest(2, "blob")
        byteCount = try fields.count(3, "byteCount")
        holders = try fields.nodeNames(4, "holders", max: Self.holdersMax)
    }
}

extension LayerQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digests(1, diffIDs)
        fields.flag(2, isDoubted)
        fields.text(3, present: compression)
        fields.digest(4, preferred)
        fields.flag(6, acceptsList)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        diffIDs = try fields.blobDigests(1, "diffIDs")
        isDoubted = try fields.flag(2, "isDoubted")
        compression = try fields.optionalText(3, "compression", max: Self.compressionBytesMax)
        preferred = try fields.optionalBlobDigest(4, "preferred")
        acceptsList = try fields.flag(6, "acceptsList")
    }
}

extension LayerBlob: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, diffID)
        fields.digest(2, blob)
        fields.count(3, byteCount)
        fields.text(4, present: compression)
        fields.data(6, present: list)
        fields.messages(7, largeContents)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            diffID: try fields.blobDigest(1, "diffID"), blob: try fields.blobDigest(2, "blob"),
            byteCount: try fields.count(3, "byteCount"),
            compression: try fields.optionalText(4, "compression", max: LayerQuery.compressionBytesMax))
        list = try fields.optionalData(6, "list", max: Self.listBytesMax)
        largeContents = try fields.messages(7, "largeContents")
    }
}

extension SizedBlob: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, digest)
        fields.count(2, byteCount)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(digest: try fields.blobDigest(1, "digest"), byteCount: try fields.count(2, "byteCount"))
    }
}

extension LayerBlobs: Message {
    package func write(to fields: inout FieldWriter) { fields.messages(1, blobs) }

    package init(from fields: inout FieldReader) throws(MessageError) { blobs = try fields.messages(1, "blobs") }
}
