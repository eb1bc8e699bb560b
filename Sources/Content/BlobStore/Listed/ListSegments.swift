// Stores the segments of file lists.

import Digests
import Layers
import SystemPackage

/// Each segment is a file that is named by its SHA-256. For eviction, a listed layer needs its segments, and a segment
/// needs the blobs that it names.
struct ListSegments {
    static let directoryName = "file-lists"
    private static let bytesMax = 1 << 30

    private let path: FilePath
    private let work: WorkArea
    private let events: EventLog

    init(of layers: LayerDirectory) {
        path = layers.storeRoot.appending(Self.directoryName)
        work = layers.work
        events = layers.events
    }

    static func item(_ digest: BlobDigest) -> ItemName { ItemName(.context, directoryName + "/" + digest.hex) }

    /// Nil for a segment that is missing or damaged.
    func read(_ digest: BlobDigest) throws -> [UInt8]? {
        try Disk.read(path.appending(digest.hex), atMost: Self.bytesMax).flatMap {
            BlobDigest(of: $0) == digest ? $0 : nil
        }
    }

    func add(_ segment: [UInt8], as digest: BlobDigest) throws {
        guard try read(digest) == nil else { return }
        try Disk.makeDirectory(path)
        try Disk.replace(path.appending(digest.hex), with: segment, draft: work.temporaryPath("segment"))
        events.note(.changed, [Self.item(digest)])
    }

    /// Empty for an item that is no segment.
    func needs(of item: ItemName) throws -> [ItemName] {
        guard item.kind == .context, item.text.hasPrefix(Self.directoryName + "/"),
            let digest = BlobDigest(hex: item.text.dropFirst(Self.directoryName.utf8.count + 1)),
            let segment = try read(digest)
        else { return [] }
        return LayerList.contents(ofSegment: segment).map(ItemName.blob)
    }
}
