// How clients read and add the fingerprints that a node keeps of an image's builds (MeshInternals.md#fingerprints).

package import Digests
package import RPC
import Stages

package struct FingerprintQuery: Hashable, Sendable {
    package let partition: String
    /// A hash of what identifies the image.
    package let image: BlobDigest
    /// Nil to read.
    package let added: StoredFingerprint?

    package init(partition: String, image: BlobDigest, added: StoredFingerprint? = nil) {
        self.partition = partition
        self.image = image
        self.added = added
    }
}

package struct StoredFingerprint: Hashable, Sendable {
    package static let bytesMax = 128 << 10

    /// A fingerprint replaces the image's earlier one of the same variant.
    package let variant: UInt64
    /// Only clients decode them.
    package let bytes: [UInt8]

    package init(variant: UInt64, bytes: [UInt8]) {
        self.variant = variant
        self.bytes = bytes
    }
}

package struct FingerprintAnswer: Hashable, Sendable {
    package static let countMax = 16

    /// The newest first; empty after an addition.
    package let fingerprints: [StoredFingerprint]

    package init(_ fingerprints: [StoredFingerprint] = []) { self.fingerprints = fingerprints }
}

extension FingerprintQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, partition)
        fields.digest(2, image)
        fields.message(3, added)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        partition = try fields.text(1, "partition", max: CachePartition.bytesMax)
        image = try fields.blobDigest(2, "image")
        added = try fields.optionalMessage(3, "added")
    }
}

extension StoredFingerprint: Message {
    package func write(to fields: inout FieldWriter) {
        fields.number(1, variant)
        fields.data(2, bytes)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        variant = try fields.number(1, "variant")
        bytes = try fields.data(2, "bytes", max: Self.bytesMax)
    }
}

extension FingerprintAnswer: Message {
    package func write(to fields: inout FieldWriter) { fields.messages(1, fingerprints) }

    package init(from fields: inout FieldReader) throws(MessageError) {
        fingerprints = try fields.messages(1, "fingerprints", max: Self.countMax)
    }
}
