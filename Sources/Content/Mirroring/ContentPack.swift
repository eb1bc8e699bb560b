// Describes a stream of file contents.
import Digests
package import Wire

/// A pack lists the digest and the size of each content in the order of the stream. Each content occurs once.
package struct ContentPack: Equatable, Sendable {
    struct Item: Hashable, Sendable {
        let content: BlobDigest
        let size: Int64
    }

    private(set) var items: [Item] = []

    package var isEmpty: Bool { items.isEmpty }
    package var byteCount: Int64 { items.reduce(0) { $0 &+ $1.size } }

    /// The pack of the contents that `others` lack, and the request with which a `ContentReader` gives its stream.
    package static func rest(of listing: TreeListing, beside others: [ContentPack]) -> (
        pack: ContentPack, request: [UInt8]
    ) {
        var known = Set(others.flatMap(\.items))
        let indices = listing.entries.indices.filter { listing.item($0).map { known.insert($0).inserted } ?? false }
        return (ContentPack(items: indices.compactMap(listing.item)), ContentReader.request(for: indices[...]))
    }

    /// For each pack, whether more than half of its bytes are contents of `listing` that no earlier such pack has.
    package static func areMostlyUsed(_ packs: [ContentPack], by listing: TreeListing) -> [Bool] {
        var wanted = Set(listing.entries.indices.compactMap(listing.item))
        return packs.map { pack in
            let isUsed = pack.items.reduce(0) { wanted.contains($1) ? $0 &+ $1.size : $0 &- $1.size } > Int64(0)
            if isUsed { wanted.subtract(pack.items) }
            return isUsed
        }
    }
}

extension ContentPack {
    package func write(to bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(items.count))
        for item in items {
            bytes += item.content.rawBytes
            bytes.append(varint: UInt64(item.size))
        }
    }

    package init(from reader: inout ByteReader) throws {
        for _ in 0..<(try reader.number() as Int) {
            items.append(Item(content: try reader.digest(), size: try reader.number()))
        }
    }
}

extension TreeListing {
    package var usage: (bytes: Int64, files: Int64) {
        (entries.indices.reduce(0) { $0 &+ size(of: $1) }, Int64(entries.count))
    }

    /// Nil for an entry without content.
    func item(_ index: Int) -> ContentPack.Item? {
        guard case .regular(let size, let content) = entries[index].kind, size > 0 else { return nil }
        return ContentPack.Item(content: content, size: size)
    }
}
