// Wraps a segment or an index as an OCI image. Registries differ in the artifacts that they accept, but all
// accept an image.
import Digests
import Images
import Layers
import Publishing

/// The image's first layer has the contents. Its other layers are the blobs that the contents name, so that the
/// registry keeps them.
struct RemoteCacheImage: Sendable {
    static let usedKey = "weft.cache.used"

    enum Kind {
        /// `usedAt` must be the time in the segment's contents.
        case segment(isRefresh: Bool, usedAt: Int64)
        case index
    }

    let tag: LogTag
    let manifest: EncodedDocument
    /// The blobs that the image has beside those of its entries.
    let parts: [EncodedDocument]

    /// Writers that choose one tag must write one manifest, or the second would move that tag. So nothing but the first layer may
    /// decide the manifest.
    init(_ wanted: Kind, log: String, sequence: Int64, contents: [UInt8], blobs: [RemoteCacheBlob]) throws {
        let (kind, usedAt): (LogTag.Kind, Int64) =
            switch wanted {
            case .segment(let isRefresh, let usedAt): (isRefresh ? .refresh : .segment, usedAt)
            case .index: (.index, sequence)
            }
        let layer = try CompressedDocument(Self.header(kind, log, sequence) + contents)
        let descriptor = layer.document.descriptor
        var image = ImageConfig(platform: Platform(os: "linux", architecture: "amd64"))
        image.diffIDs = [layer.diffID] + blobs.map(\.diffID)
        image.alignHistory()
        let config = image.encoded()
        tag = LogTag(log: log, kind: kind, sequence: sequence, digest: descriptor.digest, size: descriptor.size)
        manifest = ImageForm.oci.manifest(config: config.descriptor, layers: [descriptor] + blobs.map(\.descriptor))
            .encoded(annotatedWith: [Self.usedKey: "\(usedAt)"])
        parts = [layer.document, config]
    }

    /// Nil if the blob is damaged, or was written for another tag.
    static func contents(of blob: [UInt8], at tag: LogTag) -> ArraySlice<UInt8>? {
        let header = header(tag.kind, tag.log, tag.id.sequence)
        guard let bytes = try? ByteSource(blob).inflated.all(atMost: tag.kind.bytesMax), bytes.starts(with: header)
        else {
            return nil
        }
        return bytes.dropFirst(header.count)
    }

    /// Unix seconds.
    static func usedAt(_ manifest: Manifest) -> Int64 {
        max(manifest.annotations[usedKey].flatMap { Int64($0) } ?? 0, 0)
    }

    private static func header(_ kind: LogTag.Kind, _ log: String, _ sequence: Int64) -> [UInt8] {
        Array("\(RemoteCacheTag.version) \(log) \(kind.rawValue) \(sequence)\n".utf8)
    }
}

extension ByteSource {
    /// Nil if there are more than `limit` bytes.
    func all(atMost limit: Int) throws -> [UInt8]? {
        var bytes: [UInt8] = []
        while case let piece = try next(atMost: 64 << 10), !piece.isEmpty {
            bytes += piece
            guard bytes.count <= limit else { return nil }
        }
        return bytes
    }
}
