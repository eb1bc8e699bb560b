// Computes 64-bit hashes for records that only ask whether a path or a content has changed.
import Digests
import Layers
import Linux
import Wire

/// A short hash is the first 64 bits of a SHA-256. It must not identify anything for which another party could choose a
/// collision.
package enum ShortHash {
    package static func of(_ bytes: [UInt8]) -> UInt64 { UInt64(leading: BlobDigest(of: bytes).rawBytes) }

    package static func of(words: [String]) -> UInt64 { of(Array(words.joined(separator: "\0").utf8)) }

    /// A reader hashes many files with one buffer.
    struct Reader {
        private let buffer = FileBuffer()

        /// Covers the entry's kind, owner, mode and content or target, but no time.
        func of(_ entry: TreeWalk.Entry) throws -> UInt64 {
            var bytes: [UInt8] =
                switch entry.status.kind {
                case .regular: try [0] + buffer.hash(entry.parent.openFile(entry.name)).content.rawBytes
                case .symbolicLink:
                    try [1] + entry.parent.target(ofLink: entry.name, atMost: LayerLimits.standard.pathBytes)
                case .directory: [2]
                case .character, .block, .fifo, .socket: [3]
                }
            for number in [entry.status.permissions, entry.status.owner, entry.status.group] {
                bytes.append(varint: UInt64(number))
            }
            return ShortHash.of(bytes)
        }
    }
}
