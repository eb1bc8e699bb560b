// The RPC by which a node computes the checksum of a Stapel import from layers that it has.
package import Digests
import Images
package import RPC
package import Stages

package struct ImportQuery: Hashable, Sendable {
    /// For fairness between builds, and for logs.
    package let build: String
    package let partition: String
    /// Diff ids of the source image, lowest first.
    package let layers: [BlobDigest]
    package let selection: ImportSelection

    package init(build: String, partition: String, layers: [BlobDigest], selection: ImportSelection) {
        self.build = build
        self.partition = partition
        self.layers = layers
        self.selection = selection
    }
}

package enum ImportAnswer: Hashable, Sendable {
    case checksum(md5: String, exact: BlobDigest)
    /// The import is wrong for this image, on any host.
    case invalid(message: String)
    /// Another host may be able to answer.
    case unavailable(reason: String)
}

extension ImportQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, build)
        fields.text(2, partition)
        fields.digests(3, layers)
        fields.message(4, selection)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        build = try fields.text(1, "build", max: WireName.nodeBytesMax)
        partition = try fields.text(2, "partition", max: CachePartition.bytesMax)
        layers = try fields.blobDigests(3, "layers")
        guard layers.count <= Manifest.layersMax else {
            throw MessageError("layers", .tooMany(max: Manifest.layersMax))
        }
        selection = try fields.message(4, "selection")
    }
}

extension ImportAnswer: Message {
    private static let md5Digits = 32

    package func write(to fields: inout FieldWriter) {
        switch self {
        case .checksum(let md5, let exact):
            fields.group(1) { fields in
                fields.text(1, md5)
                fields.digest(2, exact)
            }
        case .invalid(let message): fields.group(2) { $0.text(1, message) }
        case .unavailable(let reason): fields.group(3) { $0.text(1, reason) }
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1:
            self = try fields.group(1, "checksum") { fields throws(MessageError) in
                let md5 = try fields.text(1, "md5", max: Self.md5Digits)
                guard Hexadecimal.isText(md5, count: Self.md5Digits) else {
                    throw MessageError("md5", .invalid("is not an MD5 hash"))
                }
                return .checksum(md5: md5, exact: try fields.blobDigest(2, "exact"))
            }
        case 2:
            self = try fields.group(2, "invalid") { fields throws(MessageError) in
                .invalid(message: try fields.text(1, "message"))
            }
        case 3:
            self = try fields.group(3, "unavailable") { fields throws(MessageError) in
                .unavailable(reason: try fields.text(1, "reason"))
            }
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}
