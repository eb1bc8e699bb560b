// Where the chunks of a blob are, so that a similar stream can copy them instead of compressing them again.

import CISAL
import Digests
package import SystemPackage

// Safety: buffers are read and filled within one call.

package struct ChunkIndex: Hashable, Sendable {
    private struct Place: Hashable {
        let offset: Int64
        let count: Int
        /// Of the compressed bytes, which may be damaged on disk.
        let checksum: UInt32
    }

    /// By the digest of the uncompressed bytes.
    private var places: [BlobDigest: Place] = [:]

    package init() {}

    /// Lines that are not of `text` are ignored.
    package init(text: Substring) {
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 4, let digest = BlobDigest(hex: words[0]), let offset = Int64(words[1]),
                let count = UInt32(words[2]), let checksum = UInt32(words[3])
            else { continue }
            places[digest] = Place(offset: offset, count: Int(count), checksum: checksum)
        }
    }

    package var text: String { places.map { "\($0.hex) \($1.offset) \($1.count) \($1.checksum)\n" }.sorted().joined() }

    mutating func add(_ compressed: UnsafeRawBufferPointer, of content: BlobDigest, at offset: Int64) {
        places[content] = unsafe Place(offset: offset, count: compressed.count, checksum: CRC32.of(compressed))
    }

    /// Reads the compressed form of `content` from `blob`, and gives its length; nil when it is unknown or damaged.
    func read(_ content: BlobDigest, from blob: FileDescriptor, into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        guard let place = places[content], place.count <= buffer.count else { return nil }
        let bytes = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[..<place.count])
        let count = try? unsafe blob.read(fromAbsoluteOffset: place.offset, into: bytes)
        return unsafe count == place.count && CRC32.of(UnsafeRawBufferPointer(bytes)) == place.checksum ? count : nil
    }
}

/// What a stream does beyond compressing. Either costs one more SHA-256 of its content.
package enum ChunkReuse: Sendable {
    /// It makes an index of its chunks.
    case index
    /// It also copies chunks from an open blob, which the same `CompressionSetting.compressor` made.
    case copy(ChunkIndex, blob: FileDescriptor)
}

/// The checksum of gzip (RFC 1952).
enum CRC32 {
    static func of(_ bytes: UnsafeRawBufferPointer, after earlier: UInt32 = 0) -> UInt32 {
        guard let start = bytes.baseAddress else { return earlier }
        return unsafe crc32_gzip_refl(earlier, start.assumingMemoryBound(to: UInt8.self), UInt64(bytes.count))
    }
}
